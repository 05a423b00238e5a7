using System.Threading.Channels;
using Broker.Model;
using Broker.Protocol.Messages;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Broker.Benchmarks.Neighbours;

/// <summary>A request, or a short sequence of requests, whose cost should not depend on idle resources.</summary>
/// <param name="Name">The row's heading.</param>
/// <param name="MaxCount">The most repetitions in one measurement, including its warm-up.</param>
/// <param name="PrepareAsync">Returns a function that runs the operation once, given the repetition's number.</param>
/// <param name="GrowsWith">The neighbours that appear in the response, and so may make it more expensive.</param>
internal sealed record Operation(
    string Name, int MaxCount, Func<Testbed, Task<Func<int, Task>>> PrepareAsync, params string[] GrowsWith)
{
    private const int Backlog = 3000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Creations are last and few, because they add neighbours.</summary>
    public static IReadOnlyList<Operation> All { get; } =
    [
        new("list-topics", 3000, Repeat((bed, _) => bed.Session.SendAsync(new MetadataRequest { Topics = null })),
            "topics", "partitions", "queues"),
        new("list-groups", 3000, Repeat((bed, _) => bed.Session.SendAsync(new ListGroupsRequest())),
            "groups", "queues"),
        new("list-queues", 1000, Repeat((bed, _) => bed.Client.Queues.ListCountsAsync()), "queues"),
        new("scrape", 4, Repeat((bed, _) => bed.Broker.Http.GetByteArrayAsync(bed.Broker.Metrics)),
            "topics", "groups", "queues", "teams")
        {
            // The broker repeats its last response for 300 ms.
            Pause = TimeSpan.FromMilliseconds(350),
        },
        new("produce", 3000, ProduceAsync),
        new("fetch", 6000, FetchAsync),
        new("commit", 3000, Repeat((bed, i) => bed.Session.CommitAsync("app-commits", Testbed.Topic, i))),
        new("heartbeat-classic", 6000, ClassicHeartbeatAsync),
        new("heartbeat-consumer", 6000, ConsumerHeartbeatAsync),
        new("transaction", 1000, TransactionAsync),
        new("publish", 3000, bed => Task.FromResult(Publish(bed))),
        new("acknowledge-share", Backlog, AcknowledgeShareAsync),
        new("acknowledge-amqp", Backlog, bed => Task.FromResult(AcknowledgeAmqp(bed))),
        new("connect", 300, Repeat((bed, _) => ConnectAsync(bed))),
        .. AdminChanges.All,
        new("create-topic", 40, Repeat((bed, i) => bed.Session.CreateTopicsAsync([$"app-topic-{i}"]))),
        new("create-queue", 20, Repeat((bed, i) => bed.Client.Queues.CreateAsync($"app-queue-{i}"))),
        new("create-queue-amqp", 20, bed => Task.FromResult(DeclareQueue(bed))),
    ];

    /// <summary>An unmeasured wait before each sample.</summary>
    public TimeSpan Pause { get; init; }

    public static Func<Testbed, Task<Func<int, Task>>> Repeat(Func<Testbed, int, Task> run) =>
        bed => Task.FromResult<Func<int, Task>>(i => run(bed, i));

    private static Func<int, Task> Blocking(Action<int> run) => i =>
    {
        run(i);
        return Task.CompletedTask;
    };

    private static async Task<Func<int, Task>> ProduceAsync(Testbed bed)
    {
        await bed.Session.CreateTopicsAsync(["app-writes"]);
        return _ => bed.Session.ProduceAsync("app-writes");
    }

    private static async Task<Func<int, Task>> FetchAsync(Testbed bed)
    {
        var request = new FetchRequest { MinBytes = 1 };
        var topic = request.Topics.Add();
        (topic.Topic, topic.TopicId) = (Testbed.Topic, await bed.Session.FindTopicAsync(Testbed.Topic));
        topic.Partitions.Add().PartitionMaxBytes = 1 << 20;
        return _ => bed.Session.SendAsync(request);
    }

    private static async Task<Func<int, Task>> ClassicHeartbeatAsync(Testbed bed)
    {
        HeartbeatRequest heartbeat = await bed.Session.JoinClassicAsync("app-classic");
        return _ => bed.Session.SendAsync(heartbeat);
    }

    private static async Task<Func<int, Task>> ConsumerHeartbeatAsync(Testbed bed)
    {
        var heartbeat = await bed.Session.JoinConsumerAsync("app-consumer", Testbed.Topic, byPattern: false);
        return async _ => heartbeat.MemberEpoch = (await bed.Session.SendAsync(heartbeat)).MemberEpoch;
    }

    private static async Task<Func<int, Task>> TransactionAsync(Testbed bed)
    {
        const string Name = "app-transactions";
        await bed.Session.CreateTopicsAsync([Name]);
        InitProducerIdResponse producer = await bed.Session.SendAsync(
            new InitProducerIdRequest { TransactionalId = Name, TransactionTimeoutMs = 60_000 });
        var commit = new EndTxnRequest { TransactionalId = Name, Committed = true };
        (commit.ProducerId, commit.ProducerEpoch) = (producer.ProducerId, producer.ProducerEpoch);
        return async _ =>
        {
            await bed.Session.ProduceAsync(Name, transaction: commit);
            EndTxnResponse next = await bed.Session.SendAsync(commit);
            (commit.ProducerId, commit.ProducerEpoch) = (next.ProducerId, next.ProducerEpoch);
        };
    }

    private static Func<int, Task> Publish(Testbed bed)
    {
        IModel channel = ChannelWithQueue(bed, "app-published");
        channel.QueueBind("app-published", Testbed.Exchange, "app.*");
        return Blocking(_ =>
        {
            channel.BasicPublish(Testbed.Exchange, "app.created", body: new byte[100]);
            channel.WaitForConfirmsOrDie(Timeout);
        });
    }

    // Each request acknowledges the previous record, and acquires the next one.
    private static async Task<Func<int, Task>> AcknowledgeShareAsync(Testbed bed)
    {
        const string Name = "app-jobs";
        const sbyte RecordLimit = 1;
        const sbyte Accept = 1;
        await bed.Client.Queues.CreateAsync(Name);
        for (int written = 0; written <= Backlog; written += 100)
            await bed.Session.ProduceAsync(Name, records: 100);
        TopicId id = await bed.Session.FindTopicAsync(Name);
        string member = Guid.NewGuid().ToString("N");
        await bed.Session.SendAsync(
            new ShareGroupHeartbeatRequest { GroupId = Name, MemberId = member, SubscribedTopicNames = [Name] });
        var request = new ShareFetchRequest { GroupId = Name, MemberId = member, MaxWaitMs = 10_000, MinBytes = 1 };
        (request.MaxRecords, request.BatchSize, request.ShareAcquireMode) = (1, 1, RecordLimit);
        request.Topics.Add().TopicId = id;
        var acknowledgements = request.Topics[0].Partitions.Add().AcknowledgementBatches;
        return async _ =>
        {
            var acquired = (await bed.Session.SendAsync(request)).Responses[0].Partitions[0].AcquiredRecords[0];
            request.ShareSessionEpoch++;
            acknowledgements.Clear();
            acknowledgements.Add(new()
            {
                FirstOffset = acquired.FirstOffset,
                LastOffset = acquired.LastOffset,
                AcknowledgeTypes = { Accept },
            });
        };
    }

    // With a prefetch of 1, each acknowledgement releases the next delivery.
    private static Func<int, Task> AcknowledgeAmqp(Testbed bed)
    {
        const string Name = "app-deliveries";
        IModel channel = ChannelWithQueue(bed, Name);
        for (int i = 0; i <= Backlog; i++)
            channel.BasicPublish("", Name, body: new byte[100]);
        channel.WaitForConfirmsOrDie(Timeout);
        var tags = Channel.CreateUnbounded<ulong>();
        var consumer = new EventingBasicConsumer(channel);
        consumer.Received += (_, delivery) => tags.Writer.TryWrite(delivery.DeliveryTag);
        channel.BasicQos(0, prefetchCount: 1, global: false);
        channel.BasicConsume(Name, autoAck: false, consumer);
        return async _ => channel.BasicAck(await tags.Reader.ReadAsync().AsTask().WaitAsync(Timeout), multiple: false);
    }

    private static async Task ConnectAsync(Testbed bed)
    {
        await using KafkaSession session = await KafkaSession.OpenAsync(bed.Broker.LoginOf(Testbed.User));
        await session.FindTopicAsync(Testbed.Topic);
    }

    private static Func<int, Task> DeclareQueue(Testbed bed)
    {
        IModel channel = bed.Amqp.CreateModel();
        return Blocking(i =>
            channel.QueueDeclare($"app-declared-{i}", durable: true, exclusive: false, autoDelete: false));
    }

    private static IModel ChannelWithQueue(Testbed bed, string queue)
    {
        IModel channel = bed.Amqp.CreateModel();
        channel.QueueDeclare(queue, durable: true, exclusive: false, autoDelete: false);
        channel.ConfirmSelect();
        return channel;
    }
}
