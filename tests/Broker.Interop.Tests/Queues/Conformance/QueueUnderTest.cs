using Broker.Client.Queues;
using RabbitMQ.Client;
using Xunit;

namespace Broker.Interop.Tests.Queues.Conformance;

internal enum QueueKind
{
    Native,
    Classic,
    Quorum,
    Transient,
}

internal enum QueueProtocol
{
    Kafka,
    Http,
    Amqp,
    Rabbit,
}

/// <summary>The settings that every kind of queue has, in its own terms.</summary>
internal sealed record Limits(
    int? TtlMs = null, int? MaxLength = null, bool DropsOldest = false, bool IsSingle = false);

/// <summary>One queue, and its workers in one protocol, which use all brokers in turn.</summary>
internal sealed class QueueUnderTest(
    ConformanceCluster cluster, QueueKind kind, QueueProtocol protocol, string declared) : IAsyncDisposable
{
    private readonly List<IWorker> _workers = [];
    private readonly string _declared = declared;
    private RabbitWorker _owner = null!;

    public QueueProtocol Protocol => protocol;

    public QueueKind Kind => kind;

    /// <summary>The broker generates that of a transient queue.</summary>
    public string Name { get; private set; } = declared;

    private static CancellationToken Token => IWorker.Token;

    public async Task CreateAsync(Limits limits)
    {
        _owner = await RabbitWorker.ConnectAsync(cluster.AmqpUrl(1), Name);
        if (kind == QueueKind.Native)
        {
            QueueSettings settings = new()
            {
                Partitions = 1,
                TimeToLive = limits.TtlMs is { } ttl ? TimeSpan.FromMilliseconds(ttl) : null,
                MaxLength = limits.MaxLength,
                Overflow = limits.DropsOldest ? QueueOverflow.DropOldest : default,
                SingleActiveConsumer = limits.IsSingle,
            };
            await cluster.Client.Queues.CreateAsync(Name, settings, Token);
            return;
        }

        Dictionary<string, object?> arguments = new()
        {
            ["x-queue-type"] = kind == QueueKind.Quorum ? "quorum" : "classic",
            ["x-max-priority"] = kind == QueueKind.Quorum ? null : 9,
            ["x-dead-letter-exchange"] = "",
            ["x-dead-letter-routing-key"] = $"{Name}-dead",
            ["x-message-ttl"] = limits.TtlMs,
            ["x-max-length"] = limits.MaxLength,
            ["x-overflow"] = limits.DropsOldest ? "drop-head" : "reject-publish",
            ["x-single-active-consumer"] = limits.IsSingle,

            // A transient queue then outlasts its consumers.
            ["x-expires"] = 600_000,
        };
        await _owner.Channel.QueueDeclareAsync($"{Name}-dead", true, false, false, cancellationToken: Token);
        Name = (await _owner.Channel.QueueDeclareAsync(
            kind == QueueKind.Transient ? "" : Name, durable: kind != QueueKind.Transient, false, false,
            arguments.Where(each => each.Value is not null).ToDictionary(), cancellationToken: Token)).QueueName;
    }

    public async Task<IWorker> ConnectAsync()
    {
        int broker = (_workers.Count % 3) + 1;
        _workers.Add(protocol switch
        {
            QueueProtocol.Kafka => new KafkaWorker(cluster.Client, Name),
            QueueProtocol.Http => new HttpWorker($"{cluster.Brokers.Broker(broker).Http}", Name),
            QueueProtocol.Amqp => new AmqpWorker(cluster.AmqpUrl(broker), Name),
            _ => await RabbitWorker.ConnectAsync(cluster.AmqpUrl(broker), Name),
        });
        return _workers[^1];
    }

    public async Task CloseAsync(IWorker worker)
    {
        _workers[_workers.IndexOf(worker)] = null!;
        await worker.DisposeAsync();
    }

    /// <summary>Sends each word, and returns those that were accepted. A digit at its end is its priority.</summary>
    public async Task<string> SendAsync(string words)
    {
        IWorker sender = await ConnectAsync();
        List<string> accepted = [];
        foreach (string word in words.Split(' '))
        {
            if (await sender.SendAsync(word, char.IsDigit(word[^1]) ? (byte)(word[^1] - '0') : (byte)4))
                accepted.Add(word);
        }

        return string.Join(' ', accepted);
    }

    /// <summary>Accepts these jobs in this order. Then it sends another, to show that none was in between.</summary>
    public async Task ExpectAsync(string words, IWorker? worker = null)
    {
        worker ??= await ConnectAsync();
        foreach (string word in $"{words} end0".Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (word == "end0")
                await Deadline.UntilAsync("free space", IWorker.Limit, () => worker.SendAsync(word, 0));
            Job job = await worker.ReceiveAsync();
            Assert.Equal(word, job.Text);
            await job.SettleAsync(Outcome.Accept);
        }
    }

    public async Task ExpectDeadAsync(string words)
    {
        await using IWorker reader = kind == QueueKind.Native
            ? new KafkaWorker(cluster.Client, $"{Name}.dlq")
            : await RabbitWorker.ConnectAsync(cluster.AmqpUrl(2), $"{_declared}-dead");
        foreach (string word in words.Split(' '))
        {
            Job job = await reader.ReceiveAsync();
            Assert.Equal(word, job.Text);
            await job.SettleAsync(Outcome.Accept);
        }
    }

    public Task UntilCountsAsync(uint ready, uint consumers) =>
        Deadline.UntilAsync($"{ready} jobs and {consumers} consumers", IWorker.Limit, async () =>
            await _owner.Channel.QueueDeclarePassiveAsync(Name, Token) is var counts
            && (counts.MessageCount, counts.ConsumerCount) == (ready, consumers));

    /// <summary>Purges while another client holds the first job, and then releases that.</summary>
    public async Task<uint> PurgeBehindFirstAsync()
    {
        BasicGetResult held = (await _owner.Channel.BasicGetAsync(Name, autoAck: false, Token))!;
        uint purged = await _owner.Channel.QueuePurgeAsync(Name, Token);
        await _owner.Channel.BasicRejectAsync(held.DeliveryTag, requeue: true, Token);
        return purged;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IWorker worker in _workers.Append(_owner).OfType<IWorker>())
            await worker.DisposeAsync();
    }
}
