using System.Text;
using Broker.Client;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using Broker.Server.Routing;
using Broker.Server.Security;
using Broker.Server.Services.Configs;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

[Trait("Tier", "Default")]
public sealed class AddedPartitionTests
{
    private static readonly CallContext Caller =
        new(Principal.Anonymous, "127.0.0.1", "test", "", default) { Timeout = TimeSpan.FromSeconds(30) };

    private static readonly string[] Ids = [.. Enumerable.Range(0, 20).Select(i => $"customer-{i}")];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact(Timeout = 120_000)]
    public async Task Ordered_records_stay_in_place_and_others_use_the_added_partitions()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Brokers = 1 }, token);
        await using BrokerClient admin = await cluster.ConnectAsync(token);

        // The partitions that are used by group ids, by keys beside a group id, and by keys alone.
        await CheckAsync("groups", (1, 1, 3), "broker.queue=true", "share.ordering=group");
        await CheckAsync("keys", (1, 1, 1), "broker.queue=true", "share.ordering=key");
        await CheckAsync("unordered", (3, 3, 3), "broker.queue=true");
        await CheckAsync("subscribed", (1, 3, 3), "share.ordering=group");
        await CheckAsync("plain", (3, 3, 3));

        async Task CheckAsync(string name, (int, int, int) expected, params string[] configs)
        {
            TestQueue queue = await TestQueue.CreateAsync(cluster, name, configs);
            await queue.ProduceAsync(1);
            using ShareWorker worker = await queue.JoinAsync();
            await worker.ReceiveAsync(1);
            await admin.Admin.AddPartitionsAsync(name, 2, token);
            await admin.Admin.AddPartitionsAsync(name, 3, token);
            Assert.Equal(
                expected,
                (await CountAsync(cluster, name, hasKey: false, hasGroup: true),
                    await CountAsync(cluster, name, hasKey: true, hasGroup: true),
                    await CountAsync(cluster, name, hasKey: true, hasGroup: false)));
        }
    }

    [Fact(Timeout = 120_000)]
    public async Task Groups_are_spread_only_once_their_jobs_are_finished_and_a_redrive_follows_them()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Brokers = 1 }, token);
        await using BrokerClient client = await cluster.ConnectAsync(token);
        TestQueue dead = await TestQueue.CreateAsync(cluster, "dead");
        TestQueue queue = await TestQueue.CreateAsync(
            cluster, "jobs", "broker.queue=true", "share.ordering=group", "errors.deadletterqueue.topic.name=dead");
        using ShareWorker worker = await queue.JoinAsync(), reader = await dead.JoinAsync();
        await queue.ProduceAsync(default, [.. Ids.Select(id => $"v {QueueHeaders.GroupId}={id}")]);
        await client.Admin.AddPartitionsAsync("jobs", 3, token);

        Assert.Equal(ErrorCode.PolicyViolation, await AlterAsync(false, Set("3")));
        Assert.Equal(
            ErrorCode.PolicyViolation,
            await AlterAsync(false, new ConfigChange(OrderedPartitions.Config, ConfigOperation.Delete, null)));
        Assert.Equal(ErrorCode.InvalidConfig, await AlterAsync(false, Set("4")));
        Assert.Equal(ErrorCode.None, await AlterAsync(replacesAll: true));
        Assert.Equal("1", (await client.Admin.DescribeTopicConfigsAsync("jobs", token))[OrderedPartitions.Config]);

        await worker.ReceiveAsync(Ids.Length);
        await worker.AcknowledgeAsync(0, Ids.Length - 1, AcknowledgeType.Reject);
        await reader.ReceiveAsync(Ids.Length);
        while (await AlterAsync(false, Set("3")) is not ErrorCode.None and var error)
        {
            Assert.Equal(ErrorCode.PolicyViolation, error);
            await Task.Delay(20, token);
        }

        await client.Queues.RedriveAsync("jobs", token: token);
        Assert.All(
            await client.Queues.ListOffsetsAsync("jobs", token), partition => Assert.True(partition.Backlog > 1));
        Assert.Equal(3, await CountAsync(cluster, "jobs", hasKey: false, hasGroup: true));

        static ConfigChange Set(string value) => new(OrderedPartitions.Config, ConfigOperation.Set, value);

        async Task<ErrorCode> AlterAsync(bool replacesAll, params ConfigChange[] changes) =>
            (await cluster[1].Node.Services!.ConfigAlteration.AlterAsync(
                Caller, [new(ConfigResource.Topic, "jobs", replacesAll, [.. changes])], validateOnly: false))[0].Code;
    }

    /// <summary>Requires that the SDK and the broker choose alike, and returns how many partitions they use.</summary>
    private static async Task<int> CountAsync(TestCluster cluster, string topic, bool hasKey, bool hasGroup)
    {
        OutgoingRecord[] records =
        [
            .. from id in Ids.Select(id => Encoding.UTF8.GetBytes(id))
               select new OutgoingRecord(hasKey ? id.AsMemory() : default(ReadOnlyMemory<byte>?), id)
               {
                   Headers = hasGroup ? [new(QueueHeaders.GroupId, id)] : null,
               },
        ];
        using ICallerSession session = cluster[1].Node.Host!.Router.Open(Caller);
        Destination destination = (await session.ResolveAsync(topic, AclOperation.Write)).Value!;
        int[] routed = [.. (await session.ProduceAsync(destination, records)).Select(result => result.Partition)];

        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using Producer producer = client.CreateProducer();
        RecordPosition[] sent = await Task.WhenAll(records.Select(record => producer.SendAsync(
            new ProducerRecord { Topic = topic, Key = record.Key, Value = record.Value, Headers = record.Headers },
            Token)));
        Assert.Equal(routed, sent.Select(position => position.Partition.Partition));
        return routed.Distinct().Count();
    }
}
