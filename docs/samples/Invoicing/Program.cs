using System.Runtime.InteropServices;
using Broker.Client;
using Invoicing;

string bootstrap = Environment.GetEnvironmentVariable("BROKER_BOOTSTRAP") ?? "localhost:9092";
string instance = Environment.GetEnvironmentVariable("CHAOS_INSTANCE") ?? Environment.MachineName;
await using BrokerClient client = BrokerClient.Create(ClientOptions.For(bootstrap));
InvoiceService service = new(client, instance);
InvoiceWorker worker = new(client);
Dictionary<string, Func<CancellationToken, Task>> versions = new()
{
    [""] = service.RunAsync,
    ["--at-least-once"] = service.RunAtLeastOnceAsync,
    ["--bug commit-first"] = service.CommitBeforeProcessingAsync,
    ["--bug no-idempotence"] = service.RetryWithoutIdempotenceAsync,
    ["--bug no-acks"] = service.WriteWithoutAcksAsync,
    ["--bug dead-worker"] = service.IgnoreTheWorkerAsync,
    ["--bug output-outside"] = service.WriteOutsideTransactionAsync,
    ["--queue"] = worker.RunAsync,
    ["--queue --bug accept-first"] = worker.AcceptBeforeStoringAsync,
    ["--queue --bug failed-jobs"] = worker.FailSomeJobsAsync,
};
if (!versions.TryGetValue(string.Join(' ', args), out var run))
{
    Console.Error.WriteLine($"usage: Invoicing [{string.Join(" | ", versions.Keys.Skip(1))}]");
    return 2;
}

using CancellationTokenSource stop = new();
using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
{
    signal.Cancel = true;
    stop.Cancel();
});

try
{
    await run(stop.Token);
}
catch (OperationCanceledException) when (stop.IsCancellationRequested)
{
    // SIGTERM is the normal way to stop.
}

return 0;
