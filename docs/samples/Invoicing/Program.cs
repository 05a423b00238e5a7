using System.Runtime.InteropServices;
using Broker.Client;
using Invoicing;

Func<InvoiceService, CancellationToken, Task>? run = args switch
{
    [] => (service, token) => service.RunAsync(token),
    ["--bug", "commit-first"] => (service, token) => service.CommitBeforeProcessingAsync(token),
    ["--bug", "no-idempotence"] => (service, token) => service.RetryWithoutIdempotenceAsync(token),
    _ => null,
};
if (run is null)
{
    Console.Error.WriteLine("usage: Invoicing [--bug commit-first | --bug no-idempotence]");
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
