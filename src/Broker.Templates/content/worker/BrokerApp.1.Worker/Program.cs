using BrokerApp._1.Worker;

await WorkerHost.Create(args).RunAsync();
