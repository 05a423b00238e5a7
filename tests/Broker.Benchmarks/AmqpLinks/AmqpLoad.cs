using System.Diagnostics;
using System.Globalization;
using Amqp;
using Amqp.Framing;

namespace Broker.Benchmarks.AmqpLinks;

/// <summary>
/// The end-to-end rate of a queue over AMQP 1.0, with AMQPNetLite: one connection sends durable messages of 1 KiB, and
/// another receives and accepts each. The time ends when every send is accepted and every message has arrived.
/// </summary>
internal static class AmqpLoad
{
    private const int Window = 1000;
    private const int WarmUp = 20_000;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(5);

    public static async Task<int> RunAsync(string url, string address, int count)
    {
        Connection sending = await Connection.Factory.CreateAsync(new Address(url));
        Connection receiving = await Connection.Factory.CreateAsync(new Address(url));
        var sender = new SenderLink(new Session(sending), "sender", address);
        var receiver = new ReceiverLink(new Session(receiving), "receiver", address);
        using var outstanding = new CountdownEvent(0);
        using var free = new SemaphoreSlim(Window);
        int failures = 0;
        receiver.Start(Window, (link, message) =>
        {
            link.Accept(message);
            message.Dispose();
            outstanding.Signal();
        });
        OutcomeCallback settled = (_, _, outcome, _) =>
        {
            Interlocked.Add(ref failures, outcome is Accepted ? 0 : 1);
            free.Release();
            outstanding.Signal();
        };

        var body = new Data { Binary = new byte[1024] };
        Random.Shared.NextBytes(body.Binary);
        Measure(Math.Min(WarmUp, count));
        double rate = Measure(count);
        await sending.CloseAsync();
        await receiving.CloseAsync();
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{{\"msgs_s\": {rate:F0}}}"));
        return 0;

        double Measure(int messages)
        {
            outstanding.Reset(2 * messages);
            long start = Stopwatch.GetTimestamp();
            for (int i = 0; i < messages && free.Wait(Limit); i++)
                sender.Send(new Message { Header = new Header { Durable = true }, BodySection = body }, settled, null);
            return failures == 0 && outstanding.Wait(Limit) && failures == 0
                ? messages / Stopwatch.GetElapsedTime(start).TotalSeconds
                : throw new InvalidOperationException($"{failures} sends failed, or messages did not arrive.");
        }
    }
}
