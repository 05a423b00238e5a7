using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness.Clients;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Harness.Soak;
using Broker.Chaos.Runs;
using Broker.Client;
using Broker.Client.Connections;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Chaos.Tests.Production.Stress;

/// <summary>
/// Eight clients create queues and pass a job through each, long polls expire beside writes with a timeout of 1 ms, and
/// librdkafka copies a file through the store. Overloaded brokers may time out, but must return no other error.
/// </summary>
internal sealed class MixedLoad(ProductionCluster profile)
{
    private const int Creators = 8;
    private const int QueuesPerCreator = 25;
    private const int Pollers = 24;
    private const int Writers = 4;
    private const string Topic = "deadlines";
    private const string Jobs = "queues that delivered a job";
    private const string Polls = "expired long polls";
    private const string Writes = "writes that timed out";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, int> _counts = new() { [Jobs] = 0, [Polls] = 0, [Writes] = 0 };

    /// <summary>Runs for at least this time, and until every kind of work has been done repeatedly.</summary>
    public async Task RunAsync(TimeSpan time, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(profile.Connection);
        StockFileCopy file = new(profile);
        await client.Admin.CreateTopicAsync(Topic, new() { Partitions = 1 }, token);
        await file.PrepareAsync(token);
        byte[] batch = SlowBatch();

        await Load.RunAsync(
            [
                file.RunAsync,
                .. Clients(Creators, CreateQueuesAsync),
                .. Clients(Pollers, (i, until) => RepeatAsync(client, leader => PollAsync(leader, i, until), until)),
                .. Clients(Writers, (_, until) => RepeatAsync(client, at => WriteAsync(at, batch, until), until)),
            ],
            async until =>
            {
                await Task.Delay(time, until);
                await Deadline.UntilAsync(
                    "all kinds of work", Limit, () => Task.FromResult(_counts.Values.Min() >= 2 * Creators), until);
            },
            token);
        await file.VerifyAsync(token);
        Assert.Empty(file.Check.Details);
    }

    public override string ToString() => string.Join(", ", _counts.Select(each => $"{each.Value} {each.Key}"));

    private static IEnumerable<Func<CancellationToken, Task>> Clients(
        int count, Func<int, CancellationToken, Task> run) =>
        Enumerable.Range(0, count).Select(Func<CancellationToken, Task> (i) => until => run(i, until));

    /// <summary>Its decompression can use up the timeout, so that the append gets a deadline in the past.</summary>
    private static byte[] SlowBatch()
    {
        using RecordBatchBuilder builder = new(CompressionType.Gzip);
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), (byte[]?)null, new byte[900_000]);
        return builder.Build().ToArray();
    }

    private static async Task<T> RetryAsync<T>(Func<Task<T>> call, CancellationToken until)
    {
        for (; ; await Task.Delay(TimeSpan.FromMilliseconds(200), until))
        {
            try
            {
                return await call();
            }
            catch (Exception overload) when (overload is InDoubtException or UnreachableException
                or RequestException { Code: ErrorCode.LeaderNotAvailable or ErrorCode.RequestTimedOut }
                or HttpRequestException { StatusCode: null or HttpStatusCode.TooManyRequests }
                or HttpRequestException { StatusCode: > HttpStatusCode.InternalServerError })
            {
                until.ThrowIfCancellationRequested();
            }
        }
    }

    private async Task CreateQueuesAsync(int creator, CancellationToken until)
    {
        Node node = profile.Cluster.Nodes[creator % ProductionCluster.Brokers];
        using HttpClient http = profile.Http(node, profile.Connection);
        AmqpLibrary amqp = new(new SdkLibrary(profile.Connection), [node.Addresses.Amqp]);
        for (int round = 0; ; round++)
        {
            string name = $"queue-{creator}-{round % QueuesPerCreator}";
            await CallAsync("POST queues", new { name, partitions = 1 });
            await RetryAsync(() => SendAsync(name, round), until);

            // A retried send may have left a duplicate of an earlier job.
            for (JsonArray jobs = []; !jobs.Any(job => (string?)job!["value"] == $"{round}");)
            {
                jobs = (await CallAsync($"POST queues/{name}/receive", new { waitMs = 1000 }))["records"]!.AsArray();
                await AcceptAsync(name, [.. jobs.Select(job => (string)job!["receipt"]!)]);
            }

            Count(Jobs);
        }

        Task<JsonNode> CallAsync(string call, object body) =>
            RetryAsync(() => http.CallAsync(call, body, until), until);

        async Task<long?> SendAsync(string queue, int job)
        {
            await using IRecordWriter writer = await amqp.CreateWriterAsync();
            return await writer.SendAsync(new(queue, 0), job);
        }

        async Task AcceptAsync(string queue, string[] receipts)
        {
            try
            {
                if (receipts.Length > 0)
                    await CallAsync($"POST queues/{queue}/acknowledge", new { receipts });
            }
            catch (HttpRequestException lost) when (lost.StatusCode == HttpStatusCode.Conflict)
            {
                // The lock ended with a leader change, and the job is delivered again.
            }
        }
    }

    /// <summary>Repeats a request on a connection of its own, and looks for the leader when it returns false.</summary>
    private async Task RepeatAsync(
        BrokerClient client, Func<BrokerConnection, Task<bool>> request, CancellationToken until)
    {
        await using ConnectionPool pool = new(profile.Connection);
        while (await RetryAsync(FollowLeaderAsync, until))
            await Task.Delay(TimeSpan.FromMilliseconds(200), until);

        async Task<bool> FollowLeaderAsync()
        {
            int leader = (await client.Admin.DescribePartitionAsync(new(Topic, 0), until)).Leader.Value;
            for (bool leads = leader > 0; leads;)
                leads = await request(await pool.GetAsync(profile.Cluster[leader].Addresses.ClientAdvertised, until));
            return !until.IsCancellationRequested;
        }
    }

    private async Task<bool> PollAsync(BrokerConnection leader, int poller, CancellationToken until)
    {
        ListOffsetsRequest latest = new();
        latest.Topics.Add(new() { Name = Topic, Partitions = { new() { Timestamp = -1 } } });
        long end = (await leader.SendAsync(latest, Limit, until)).Topics[0].Partitions[0].Offset;

        // The writes never add up to MinBytes.
        FetchRequest request = new() { MaxWaitMs = 20 << (poller % 3), MinBytes = 1 << 20 };
        request.Topics.Add().Topic = Topic;
        request.Topics[0].Partitions.Add(new() { FetchOffset = end, PartitionMaxBytes = 1 << 20 });
        FetchResponse response = await leader.SendAsync(request, 12, Limit, until);
        return response.Responses[0].Partitions[0].ErrorCode == ErrorCode.None && Count(Polls) > 0;
    }

    private async Task<bool> WriteAsync(BrokerConnection leader, byte[] batch, CancellationToken until)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(20), until);
        ProduceRequest request = new() { Acks = -1, TimeoutMs = 1 };
        request.TopicData.Add(new() { Name = Topic, PartitionData = { new() { Records = batch } } });
        ProduceResponse response = await leader.SendAsync(request, 11, Limit, until);
        ErrorCode error = response.Responses[0].PartitionResponses[0].ErrorCode;
        if (error == ErrorCode.RequestTimedOut)
            Count(Writes);
        return error is ErrorCode.None or ErrorCode.RequestTimedOut;
    }

    private int Count(string work) => _counts.AddOrUpdate(work, 1, (_, count) => count + 1);
}
