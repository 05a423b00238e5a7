using System.Runtime.InteropServices;
using Broker.Client;
using Invoicing;

Dictionary<string, Func<InvoiceService, CancellationToken, Task>> versions = new()
{
    [""] = (service, token) => service.RunAsync(token),
    ["--at-least-once"] = (service, token) => service.RunAtLeastOnceAsync(token),
    ["--bug commit-first"] = (service, token) => service.CommitBeforeProcessingAsync(token),
    ["--bug no-idempotence"] = (service, token) => service.RetryWithoutIdempotenceAsync(token),
    ["--bug no-acks"] = (service, token) => service.WriteWithoutAcksAsync(token),
    ["--bug dead-worker"] = (service, token) => service.IgnoreTheWorkerAsync(token),
    ["--bug output-outside"] = (service, token) => service.WriteOutsideTransactionAsync(token),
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

string bootstrap = Environment.GetEnvironmentVariable("BROKER_BOOTSTRAP") ?? "localhost:9092";
string instance = Environment.GetEnvironmentVariable("CHAOS_INSTANCE") ?? Environment.MachineName;
await using BrokerClient client = BrokerClient.Create(ClientOptions.For(bootstrap));
try
{
    await run(new InvoiceService(client, instance), stop.Token);
}
catch (OperationCanceledException) when (stop.IsCancellationRequested)
{
    // SIGTERM is the normal way to stop.
}

return 0;
