using Amqp;
using Amqp.Framing;
using Amqp.Types;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Interop.Tests.Upgrades;
using RabbitMQ.Client;
using Xunit;
using static Broker.Interop.Tests.StoredData.StoredCluster;

namespace Broker.Interop.Tests.StoredData;

/// <summary>Leaves unfinished work in each kind of queue that a release has, and later finishes it.</summary>
internal sealed class QueueWorkload(StoredCluster cluster)
{
    public const string DelayQueue = "shop.later.delayed";

    private const string Jobs = "jobs";
    private const string News = "news";
    private const string SetupFile = "setup.yaml";
    private const string PlanFile = "plan.json";
    private const ulong SelectorFilter = 0x0000468C00000004;

    private const string Setup = """
        queues:
          - { name: shop.picks, maxLength: 100, overflow: drop-oldest, singleActiveConsumer: true }
        vhosts: [{ name: shop }]
        teams: [{ prefix: shop., maxPartitions: 50, maxBytes: 1GiB, allowRestore: true }]
        declaredQueues:
          - { name: billing, vhost: shop, arguments: { x-max-priority: 5, x-dead-letter-exchange: failed } }
          - { name: unbilled, vhost: shop }
        bindings:
          - { source: sales, vhost: shop, queue: billing, routingKey: "order.*" }
          - { source: failed, vhost: shop, queue: unbilled, arguments: { x-match: any, aisle: 2, zone: "2" } }
        exchanges:
          - { name: sales, vhost: shop, type: topic }
          - { name: failed, vhost: shop, type: headers }

        """;

    // Continues the list of exchanges.
    private const string PolicySetup = """
          - { name: shards, vhost: shop, type: x-consistent-hash }
          - { name: later, vhost: shop, type: x-delayed-message, arguments: { x-delayed-type: fanout } }
        policies: [{ name: bounded, vhost: shop, pattern: ^bill, definition: { max-length: 1000 } }]
        protections: [{ name: ledger }, { name: alice., prefixed: true }]

        """;

    private const string LimitSetup = """
        cluster: { configs: { max.connection.creation.rate: 100000 } }
        quotas: [{ clientId: tools, controller_mutation_rate: 10 }]
        acls: [{ principal: "User:carol", topic: "amqp:queues/shop/", prefixed: true, operations: [Read] }]

        """;

    private BrokerClient Client => cluster.Client;

    public async Task WriteAsync(Workload topics, string executable)
    {
        if (cluster.Has(ShareGroupLevel))
            await WriteJobsAsync(topics);
        if (cluster.Has(StoreLevel))
        {
            await topics.CreateTopicAsync(News);
            await (await SubscribeAsync()).Session.Connection.CloseAsync(Round.Limit, null);
            await PublishNewsAsync("wanted", "filtered");
        }

        if (!cluster.Has(ExchangeLevel))
            return;

        string setup = Setup + (cluster.Has(PolicyLevel) ? PolicySetup : "");
        if (cluster.Has(DeploymentLevel))
            setup = setup.Replace("[{ name: shop }]", "[{ name: shop, defaultQueueType: classic }]") + LimitSetup;
        await File.WriteAllTextAsync(cluster.Recording.PathOf(SetupFile), setup, Token);
        await cluster.ApplyAsync(executable, SetupFile, "--yes");
        await cluster.WithChannelAsync(async channel =>
        {
            await PublishAsync(channel, "sales", "ordinary", new() { Priority = 1 });
            await PublishAsync(channel, "sales", "urgent", new() { Priority = 5 });
            if (cluster.Has(PolicyLevel))
            {
                Dictionary<string, object?> delay = new() { ["x-delay"] = (long)Workload.Century.TotalMilliseconds };
                await PublishAsync(channel, "later", "postponed", new() { Headers = delay });
            }
        });
        if (cluster.Has(PolicyLevel))
        {
            await File.WriteAllTextAsync(
                cluster.Recording.PathOf("next.yaml"), setup + "topics: [{ name: planned, partitions: 2 }]", Token);
            await cluster.ApplyAsync(executable, "next.yaml", "--save-plan", PlanFile);
        }
    }

    /// <summary>Each queue delivers exactly its unfinished messages, and the setup file has no drift.</summary>
    public async Task FinishAsync()
    {
        if (cluster.Has(ShareGroupLevel))
        {
            await SendJobsAsync("new");
            await using var worker = Client.CreateQueueConsumer<string, string>(new() { GroupId = Jobs });
            Assert.Equal(
                [("failed", 2), ("new", 1), ("waiting", 1)],
                (await ReceiveAsync(worker, last: "new")).Select(job => (job.Value, job.DeliveryCount)).Order());
        }

        if (cluster.Has(StoreLevel))
        {
            ReceiverLink link = await SubscribeAsync();
            await PublishNewsAsync("new");
            foreach (string expected in (string[])["wanted", "new"])
                Assert.Equal(expected, (await link.ReceiveAsync(Round.Limit)).Body);
            await link.Session.Connection.CloseAsync(Round.Limit, null);
        }

        if (!cluster.Has(ExchangeLevel))
            return;

        await cluster.ApplyAsync(Tree.Executable, SetupFile, "--check");
        await cluster.WithChannelAsync(async channel =>
        {
            await PublishAsync(channel, "sales", "new", new());
            List<string?> received = [];
            await UntilAsync("three messages", async () =>
            {
                if (await channel.BasicGetAsync("billing", autoAck: true, Token) is { } message)
                    received.Add(message.BasicProperties.MessageId);
                return received.Count == 3;
            });
            Assert.Equal(["urgent", "ordinary", "new"], received);
        });
        if (cluster.Has(PolicyLevel))
        {
            await UntilAsync("the delayed message", async () =>
                (await Client.Queues.PeekAsync(new(DelayQueue), Token)).Jobs is [var job]
                && job.Value.AsSpan().SequenceEqual("postponed"u8));
        }
    }

    public async Task ApplySavedPlanAsync()
    {
        await cluster.ApplyAsync(Tree.Executable, PlanFile, "--yes");
        await cluster.ApplyAsync(Tree.Executable, "next.yaml", "--check");
    }

    private static ValueTask PublishAsync(IChannel channel, string exchange, string id, BasicProperties properties)
    {
        (properties.MessageId, properties.Persistent) = (id, true);
        return channel.BasicPublishAsync(exchange, "order.placed", false, properties, Workload.Bytes(id), Token);
    }

    private static async Task<List<QueueRecord<string, string>>> ReceiveAsync(
        IQueueConsumer<string, string> worker, string last)
    {
        List<QueueRecord<string, string>> jobs = [];
        worker.Subscribe(Jobs);
        await UntilAsync($"the job '{last}'", async () =>
        {
            jobs.AddRange(await worker.ReceiveAsync(100, TimeSpan.FromMilliseconds(500), Token));
            return jobs.Exists(job => job.Value == last);
        });
        return jobs;
    }

    // An unfinished job comes first, so that only their stored acknowledgements finish the later ones.
    private async Task WriteJobsAsync(Workload topics)
    {
        if (cluster.Has(StoreLevel))
        {
            await Client.Queues.CreateAsync(Jobs, new() { Partitions = 1 }, Token);
            await using var producer = Client.CreateProducer<string, string>();
            ProducerRecord<string, string> postponed = new(Jobs, null, "postponed");
            await producer.SendAsync(postponed.WithDelay(Workload.Century), Token);
        }
        else
        {
            await topics.CreateTopicAsync(Jobs);
        }

        await Client.Queues.ConfigureAsync(
            Jobs, new Dictionary<string, string?> { ["share.auto.offset.reset"] = "earliest" }, Token);
        await SendJobsAsync("failed", "accepted", "rejected");
        await using (var worker = Client.CreateQueueConsumer<string, string>(new() { GroupId = Jobs }))
        {
            List<QueueRecord<string, string>> jobs = await ReceiveAsync(worker, last: "rejected");
            Assert.Equal(["failed", "accepted", "rejected"], jobs.Select(job => job.Value));
            AckResult[] results =
                await Task.WhenAll(jobs[0].ReleaseAsync(Token), jobs[1].AcceptAsync(Token), jobs[2].RejectAsync(Token));
            Assert.All(results, result => Assert.Equal(AckResult.Confirmed, result));
        }

        await UntilAsync("the dead letter", async () =>
            await Client.Queues.ListOffsetsAsync(Jobs, Token) is [{ PendingDeadLetters: 0 }]);
        await SendJobsAsync("waiting");
    }

    private async Task SendJobsAsync(params string[] jobs)
    {
        await using var producer = Client.CreateProducer<string, string>();
        foreach (string job in jobs)
            await producer.SendAsync(Jobs, null, job, Token);
    }

    /// <summary>Attaches a durable AMQP 1.0 subscription with a selector.</summary>
    private async Task<ReceiverLink> SubscribeAsync()
    {
        Map selector = new() { [new Symbol("selector")] = new DescribedValue(SelectorFilter, "kind <> 'filtered'") };
        Source source = new() { Address = News, Durable = 2, FilterSet = selector };
        TaskCompletionSource attached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ReceiverLink link = new(await OpenSessionAsync(), "reader", source, (_, _) => attached.TrySetResult());
        await attached.Task.WaitAsync(Round.Limit, Token);
        return link;
    }

    private async Task PublishNewsAsync(params string[] kinds)
    {
        SenderLink sender = new(await OpenSessionAsync(), "publisher", News);
        foreach (string kind in kinds)
            await sender.SendAsync(new(kind) { ApplicationProperties = new() { ["kind"] = kind } }, Round.Limit);
        await sender.Session.Connection.CloseAsync(Round.Limit, null);
    }

    private async Task<Session> OpenSessionAsync()
    {
        global::Amqp.ConnectionFactory factory = new() { AMQP = { ContainerId = "app" } };
        return new(await factory.CreateAsync(new Address(cluster.AmqpUrl)));
    }
}
