using StreamProcessing;

Librdkafka.UseBundled();
using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, press) =>
{
    press.Cancel = true;
    stop.Cancel();
};

string bootstrapServers = args.FirstOrDefault() ?? "127.0.0.1:9092";
Console.WriteLine($"Writing revenue per shop and minute to '{Revenue.Totals}'. Press Ctrl-C to stop.");
await Revenue.RunAsync(bootstrapServers, stop.Token);
