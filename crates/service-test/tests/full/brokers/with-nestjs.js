// A NestJS microservice on RabbitMQ. Its decorators are called as functions, so that it needs no compiler.
import "reflect-metadata";
import { Controller, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { Ctx, EventPattern, Payload, Transport } from "@nestjs/microservices";
import { ACK, handle } from "./wallet.js";

class Billing {
  async credit(credit, context) {
    if (ACK === "first") context.getChannelRef().ack(context.getMessage());
    await handle(credit);
    if (ACK === "last") context.getChannelRef().ack(context.getMessage());
  }
}
Payload()(Billing.prototype, "credit", 0);
Ctx()(Billing.prototype, "credit", 1);
EventPattern("credit")(Billing.prototype, "credit", Object.getOwnPropertyDescriptor(Billing.prototype, "credit"));
Controller()(Billing);

class App {}
Module({ controllers: [Billing] })(App);

const options = { urls: [process.env.AMQP_URL], queue: "credits", ...(ACK === "auto" ? {} : { noAck: false }) };
const app = await NestFactory.createMicroservice(App, { transport: Transport.RMQ, options });
await app.listen();
