using System.Diagnostics;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Broker.Client;
using Broker.Protocol.Records;

namespace Broker.Benchmarks.Queues;

/// <summary>
/// The time to send one message behind a million, attach an AMQP receiver and get that message: by its correlation id,
/// or by its priority.
/// </summary>
internal static class BacklogLatency
{
    private const int Backlog = 1_000_000;
    private const int Samples = 100;

    public static async Task<int> RunAsync(string servers, string url)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(servers));
        Connection connection = await Connection.Factory.CreateAsync(new Address(url));
        var session = new Session(connection);
        foreach (int waiting in (int[])[0, Backlog])
        {
            string queue = $"waiting-{waiting}";
            await client.Queues.CreateAsync(queue, new() { Partitions = 1 });
            await QueueRates.FillAsync(client, queue, waiting, QueueHeaders.CorrelationId, i => i);
            var sender = new SenderLink(session, queue, queue);
            foreach (string kind in (string[])["reply", "urgent"])
            {
                List<double> times = [];
                for (int i = 0; i < Samples; i++)
                    times.Add(await MeasureAsync(sender, queue, $"{kind}-{i}", isUrgent: kind == "urgent"));
                Console.WriteLine($"{kind} behind {waiting}: first {times[0]:F1} ms, "
                    + $"median {times.Order().ElementAt(Samples / 2):F1} ms, slowest {times.Max():F1} ms");
            }
        }

        await connection.CloseAsync();
        return 0;
    }

    private static async Task<double> MeasureAsync(SenderLink sender, string queue, string id, bool isUrgent)
    {
        var selector = new DescribedValue(new Symbol("apache.org:selector-filter:string"), $"JMSCorrelationID='{id}'");
        Map? filters = isUrgent ? null : new() { [new Symbol("selector")] = selector };
        var source = new Source { Address = queue, FilterSet = filters };
        using var message = new Message(id)
        {
            Header = new() { Durable = true, Priority = (byte)(isUrgent ? 9 : 4) },
            Properties = new() { CorrelationId = id },
        };
        long start = Stopwatch.GetTimestamp();
        await sender.SendAsync(message);
        var receiver = new ReceiverLink(sender.Session, id, source, null);
        receiver.SetCredit(1, autoRestore: false);
        Message? received = await receiver.ReceiveAsync();
        double elapsed = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        if (!id.Equals(received?.Body))
            throw new InvalidOperationException($"Expected message {id}, but got {received?.Body ?? "none"}.");
        receiver.Accept(received);
        await receiver.CloseAsync();
        return elapsed;
    }
}
