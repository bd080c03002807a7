/**
 * How long our servers keep an idle connection. A load balancer must close it first, or a request that crosses our close gets 502.
 * Google Cloud's keep a connection for 600 seconds, and most others for 60. Node's default is 5 seconds.
 */
export const keepAliveMs = 620_000;
