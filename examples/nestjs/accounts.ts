// An ordinary service with injected repositories. It knows nothing about the inbox.
import { Injectable } from "@nestjs/common";
import { InjectRepository } from "@nestjs/typeorm";
import { Column, Entity, PrimaryColumn, PrimaryGeneratedColumn, type Repository } from "typeorm";

@Entity()
export class Account {
  @PrimaryColumn("text") id!: string;
  @Column("bigint") balance!: string;
}

@Entity()
export class Booking {
  @PrimaryGeneratedColumn("identity") id!: number;
  @Column("text") event!: string;
  @Column("text") account!: string;
  @Column("int") amount!: number;
}

@Injectable()
export class Accounts {
  @InjectRepository(Account) private readonly accounts!: Repository<Account>;
  @InjectRepository(Booking) private readonly bookings!: Repository<Booking>;

  /** Changes balances, and records each change. */
  async book(event: string, changes: readonly { account: string; amount: number }[]): Promise<void> {
    // In a fixed order, so that two transfers never wait for each other.
    for (const { account, amount } of changes.toSorted((a, b) => a.account.localeCompare(b.account))) {
      const { affected } = await this.accounts.increment({ id: account }, "balance", amount);
      if (affected !== 1) throw new Error("The account does not exist.");
      await this.bookings.insert({ event, account, amount });
    }
  }
}
