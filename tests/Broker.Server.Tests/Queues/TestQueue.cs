using System.Text;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Tests.Node;
using Broker.Testing;
using Xunit;

namespace Broker.Server.Tests.Queues;

/// <summary>A topic of one partition, and a share group of the same name that starts at the earliest offset.</summary>
internal sealed record TestQueue(TestCluster Cluster, string Name, TopicId Id)
{
    private int _members;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <param name="configs">Group and topic configs, as name=value.</param>
    public static async Task<TestQueue> CreateAsync(TestCluster cluster, string name, params string[] configs)
    {
        var ofGroup = configs.Prepend("share.auto.offset.reset=earliest").Select(config => config.Split('='))
            .Reverse().DistinctBy(pair => pair[0]).ToLookup(
                pair => pair[0].Split('.')[0] is "share" or "errors",
                pair => KeyValuePair.Create(pair[0], (string?)pair[1]));
        await cluster.CreateTopicAsync(
            name, new TopicSettings { Partitions = 1, Configs = ofGroup[false].ToDictionary() }, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await client.Configs.AlterAsync(ConfigResourceType.Group, name, ofGroup[true].ToDictionary(), token: Token);
        return new TestQueue(cluster, name, (await client.Admin.DescribeTopicAsync(name, Token)).Id);
    }

    /// <summary>Returns once the leader serves the member, which holds no records yet.</summary>
    public async Task<ShareWorker> JoinAsync()
    {
        for (int attempt = 0; ; attempt++)
        {
            var worker = new ShareWorker(await ConnectAsync(), Name, $"m{++_members}", Id);
            if ((await worker.FetchAsync(maxRecords: 0)).ErrorCode == ErrorCode.None)
                return worker;
            worker.Dispose();
            Assert.InRange(attempt, 0, 3_000);
            await Task.Delay(20, Token);
        }
    }

    public Task ProduceAsync(int count) =>
        ProduceAsync(CompressionType.None, [.. Enumerable.Range(0, count).Select(i => $"v{i}")]);

    public async Task ProduceAsync(CompressionType codec, params string[] records) =>
        Assert.Equal(ErrorCode.None, await TryProduceAsync(codec, records));

    /// <param name="records">One batch. Each is a value, which is also the key, and then name=value headers.</param>
    public async Task<ErrorCode> TryProduceAsync(CompressionType codec, params string[] records)
    {
        using var batch = new RecordBatchBuilder(codec);
        foreach (string[] words in records.Select(record => record.Split(' ')))
        {
            byte[] value = Encoding.UTF8.GetBytes(words[0]);
            var headers = words[1..].Select(header => header.Split('='))
                .Select(pair => KeyValuePair.Create(pair[0], (byte[]?)Encoding.UTF8.GetBytes(pair[1])));
            batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), value, value, [.. headers]);
        }

        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        request.TopicData.Add().Name = Name;
        request.TopicData[0].PartitionData.Add().Records = batch.Build();
        using KafkaClient client = await ConnectAsync();
        return TopicClient.AnswerIn(await client.AskAsync(request, TopicClient.ProduceVersion)).ErrorCode;
    }

    public async Task<KafkaClient> ConnectAsync() =>
        await KafkaClient.ConnectAsync((await Cluster.WaitForLeaderAsync(Name, 0, Token)).Address);
}
