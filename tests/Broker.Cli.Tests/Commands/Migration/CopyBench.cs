using System.Diagnostics;
using System.Text;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Testing;
using Broker.Workflows.Migration.Copying;
using Broker.Workflows.Migration.Records;
using Xunit;
using static Broker.Cli.Tests.Setup.SetupRuns;

namespace Broker.Cli.Tests.Commands.Migration;

/// <summary>A source and a target cluster, and the commands between them.</summary>
internal sealed class CopyBench(CliFixture cli, TestCluster from, TestCluster to) : IAsyncDisposable
{
    private readonly List<Process> _copies = [];

    public TestCluster From => from;

    public TestCluster To => to;

    public BrokerClient Source { get; } = BrokerClient.Create(from.ClientOptions);

    public BrokerClient Target { get; } = BrokerClient.Create(to.ClientOptions);

    private string[] Clusters => ["--from", from.BootstrapServers, "-b", to.BootstrapServers];

    public static async Task<CopyBench> StartAsync(CliFixture cli, int brokers = 1)
    {
        TestClusterOptions options = new()
        {
            Brokers = brokers,
            Settings = { ["log.cleaner.backoff.ms"] = "100", ["log.retention.check.interval.ms"] = "200" },
        };
        TestCluster[] both =
            await Task.WhenAll(TestCluster.StartAsync(options, Token), TestCluster.StartAsync(options, Token));
        return new(cli, both[0], both[1]);
    }

    public static async Task UntilAsync(string what, Func<Task<bool>> holds)
    {
        for (long began = Stopwatch.GetTimestamp(); !await holds(); await Task.Delay(50, Token))
            Assert.True(Stopwatch.GetElapsedTime(began) < TimeSpan.FromSeconds(90), $"timed out: {what}");
    }

    /// <param name="records">Such as <c>a b=1 c=</c>: a key, which is also the value unless one follows.</param>
    /// <param name="commits">Null for no transaction.</param>
    public static async Task WriteAsync(
        BrokerClient client, string topic, string records, bool? commits = null, DateTimeOffset? time = null)
    {
        await using Producer producer = client.CreateProducer(new() { TransactionalId = commits is null ? null : "w" });
        await using var transaction = commits is null ? null : await producer.BeginTransactionAsync(Token);
        foreach (string[] parts in records.Split(' ').Select(each => each.Split('=')))
        {
            (byte[] key, byte[] value) = (Encoding.UTF8.GetBytes(parts[0]), Encoding.UTF8.GetBytes(parts[^1]));
            ProducerRecord record =
                value is [] ? ProducerRecord.Tombstone(topic, key) : new() { Topic = topic, Key = key, Value = value };
            await producer.SendAsync(record with { Partition = 0, Headers = [new("h", [1])], Timestamp = time }, Token);
        }

        if (transaction is null)
            return;

        // The marker is written after the response.
        long end = await OffsetAsync(client, topic, StartPosition.Latest);
        await (commits is true ? transaction.CommitAsync(Token) : transaction.AbortAsync());
        await UntilAsync("the marker", async () => await OffsetAsync(client, topic, StartPosition.Latest) > end);
    }

    public static async Task<long> OffsetAsync(
        BrokerClient client, string topic, StartPosition position, int index = 0) =>
        (await client.Partitions.ListOffsetsAsync([new(topic, index)], position, token: Token)).Values.Single().Value;

    /// <summary>Such as <c>0:a 2:b</c>, the offsets and keys.</summary>
    public static async Task<string> KeysAsync(BrokerClient client, string topic) => string.Join(
        ' ', (await ReadAsync(client, topic, 0, Isolation.ReadCommitted)).Select(each => each.Split(' ')[0]));

    public async Task ExpectSameAsync(string topic, int partitions = 1)
    {
        for (int index = 0; index < partitions; index++)
        {
            Assert.Equal(
                await ReadAsync(Source, topic, index, Isolation.ReadCommitted),
                await ReadAsync(Target, topic, index, Isolation.ReadUncommitted));
            foreach (StartPosition edge in (StartPosition[])[StartPosition.Earliest, StartPosition.Latest])
            {
                Assert.Equal(
                    await OffsetAsync(Source, topic, edge, index), await OffsetAsync(Target, topic, edge, index));
            }
        }
    }

    /// <summary>Fills an empty copy with the records that <see cref="WriteAsync"/> would write.</summary>
    public async Task AppendToCopyAsync(string topic, string records, DateTimeOffset time)
    {
        using RecordBatchBuilder batch = new();
        foreach (var parts in records.Split(' ').Select(at => at.Split('=').Select(Encoding.UTF8.GetBytes).ToArray()))
            batch.Append(time.ToUnixTimeMilliseconds(), parts[0], parts[^1] is [] ? null : parts[^1], [new("h", [1])]);
        Assert.Equal(ErrorCode.None, await AppendToCopyAsync(topic, batch.Build().ToArray()));
    }

    public async Task<ErrorCode> AppendToCopyAsync(string topic, byte[] batches)
    {
        Route route = (await ClusterRoutes.ReadAsync(Target, "target", Token)).Find(new(topic, 0));
        CopyRecordsRequest request = new() { Owner = (await new CopyRequests(Target, Token).ListAsync())[topic].Owner };
        route.AddTo(request, 0, batches);
        return (await Target.SendToBrokerAsync(route.Leader, request, Token)).Partitions[0].ErrorCode;
    }

    public Task UntilCopiedAsync(string topic, int index = 0) => UntilAsync($"the copy of {topic}-{index}", async () =>
        (await Target.Admin.ListTopicsAsync(Token)).Any(each => each.Name == topic && each.Partitions.Count > index)
        && await OffsetAsync(Target, topic, StartPosition.Latest, index)
            == await OffsetAsync(Source, topic, StartPosition.Latest, index));

    public Task<CliResult> CopyAsync(params string[] options) =>
        cli.RunAsync(["migrate", "copy", "--until-caught-up", .. Clusters, .. options]);

    public Task<CliResult> CutOverAsync(params string[] options) => CutOverAsync(quietSeconds: 0, options);

    public Task<CliResult> CutOverAsync(int quietSeconds, params string[] options) =>
        cli.RunAsync(["migrate", "cutover", .. Clusters, "--quiet-time", $"{quietSeconds}", .. options]);

    public Task<CliResult> MigrateAsync(params string[] arguments) =>
        cli.RunAsync(["migrate", .. arguments, .. Clusters]);

    public Task<CliResult> OnTargetAsync(params string[] arguments) =>
        cli.RunAsync([.. arguments, "-b", to.BootstrapServers]);

    public Process StartCopy(params string[] options)
    {
        _copies.Add(cli.Start(["migrate", "copy", .. Clusters, .. options]));
        _copies[^1].BeginErrorReadLine();
        return _copies[^1];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process copy in _copies)
        {
            copy.Kill();
            await copy.WaitForExitAsync(CancellationToken.None);
            copy.Dispose();
        }

        await Source.DisposeAsync();
        await Target.DisposeAsync();
        await from.DisposeAsync();
        await to.DisposeAsync();
    }

    private static async Task<string[]> ReadAsync(BrokerClient client, string topic, int index, Isolation isolation)
    {
        long start = await OffsetAsync(client, topic, StartPosition.Earliest, index);
        long end = await OffsetAsync(client, topic, StartPosition.Latest, index);
        await using ClusterLogs logs = new(new(client, null, Token));
        return start == end ? [] : await logs.Read(new TopicPartition(topic, index), start, end, isolation)
            .Select(at => $"{at.Offset}:{Encoding.UTF8.GetString(at.Key ?? [])} {Fingerprint.Of(at, false, new())}")
            .ToArrayAsync(Token);
    }
}
