import { SQSClient } from "@aws-sdk/client-sqs";
import type { OpenBroker } from "./sources.ts";

export const open: OpenBroker = (product, { brokerUrl: endpoint }) => {
  const credentials = { accessKeyId: "test", secretAccessKey: "test" };
  const client = new SQSClient({ endpoint, region: "us-east-1", credentials });
  return Promise.resolve((queue, identity) =>
    product.sqs.sqs({ client, queueUrl: `${endpoint}/000000000000/${queue}.fifo`, identity }),
  );
};
