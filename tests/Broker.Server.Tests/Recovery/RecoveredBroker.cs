using System.Text;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Recovery;
using Broker.Server.Tests.Node;
using Broker.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>One broker, whose topics a test sets back one by one, as if their surviving replicas had lagged.</summary>
internal sealed class RecoveredBroker(TestCluster cluster) : IAsyncDisposable
{
    private readonly Dictionary<string, byte[]?> _saved = [];

    public TestCluster Cluster => cluster;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Root => cluster[1].Options.DataDirectory;

    public static Task<RecoveredBroker> StartAsync(params string[] topics) => StartAsync(FeatureLevel.Newest, topics);

    public static async Task<RecoveredBroker> StartAsync(int level, params string[] topics)
    {
        TestCluster cluster = await TestCluster.StartAsync(
            new TestClusterOptions { Brokers = 1, Settings = { ["metadata.founding.level"] = $"{level}" } }, Token);
        foreach (string topic in topics)
            await cluster.CreateTopicAsync(topic, 1, Token);
        return new RecoveredBroker(cluster);
    }

    /// <summary>Restarts the broker, and keeps a copy of its files.</summary>
    public async Task SaveAsync()
    {
        await cluster[1].StopAsync();
        foreach (string path in Directory.GetFileSystemEntries(Root, "*", SearchOption.AllDirectories))
        {
            if (Path.GetFileName(path) != "reserve")
                _saved[path] = File.Exists(path) ? await File.ReadAllBytesAsync(path, Token) : null;
        }

        await RunAsync();
    }

    /// <param name="lagging">The topics that go back to the copy.</param>
    public Task RecoverAsync(params string[] lagging) => RecoverFoldersAsync([.. lagging.Select(
        topic => Path.Combine(Root, "topics", $"{cluster[1].Node!.Cluster!.Image.FindTopic(topic)!.Id}"))]);

    public Task RecoverCopyAsync() => RecoverFoldersAsync([Root]);

    /// <summary>Repeats the request while a client would.</summary>
    public async Task<TResponse> AskAsync<TResponse>(
        IRequestFor<TResponse> request, short version, Func<TResponse, ErrorCode> errorOf)
        where TResponse : class, IResponse, new()
    {
        using KafkaClient client = await KafkaClient.ConnectAsync(cluster[1].Address);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (true)
        {
            TResponse response = await client.AskAsync(request, version);
            if (errorOf(response) is not (ErrorCode.NotLeaderOrFollower or ErrorCode.NotCoordinator
                or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress
                or ErrorCode.ConcurrentTransactions or ErrorCode.NotEnoughReplicas or ErrorCode.RequestTimedOut
                or ErrorCode.OffsetNotAvailable or ErrorCode.UnstableOffsetCommit))
            {
                return response;
            }

            Assert.False(limit.IsCancellationRequested, $"{request.ApiKey} still fails with {errorOf(response)}");
            await Task.Delay(10, Token);
        }
    }

    /// <summary>Waits until no transaction is open, and returns the values that were not aborted.</summary>
    public async Task<string[]> ReadCommittedAsync(string topic)
    {
        var request = new FetchRequest { MaxBytes = 1 << 20, IsolationLevel = 1 };
        FetchRequest.FetchTopic wanted = request.Topics.Add();
        (wanted.Topic, wanted.Partitions.Add().PartitionMaxBytes) = (topic, 1 << 20);
        List<(ProducerId Producer, bool IsOpen, string Value)> values = [];
        using var reader = new RecordBatchReader();
        for (long end = -1; wanted.Partitions[0].FetchOffset != end;)
        {
            FetchResponse response = await AskAsync(request, 11, each => each.Responses[0].Partitions[0] is var part
                && part.LastStableOffset < part.HighWatermark ? ErrorCode.OffsetNotAvailable : part.ErrorCode);
            end = response.Responses[0].Partitions[0].HighWatermark;
            foreach (ReadOnlyMemory<byte> batch in
                AbortScan.BatchesIn(response.Responses[0].Partitions[0].Records.Memory))
            {
                Add(batch);
                wanted.Partitions[0].FetchOffset = RecordBatchHeader.Read(batch.Span).NextOffset.Value;
            }
        }

        return [.. values.Select(each => each.Value)];

        void Add(ReadOnlyMemory<byte> batch)
        {
            reader.Open(batch);
            RecordBatchHeader header = reader.Header;
            if (!header.Attributes.IsControl)
            {
                while (reader.TryRead(out RecordView record))
                    values.Add((header.ProducerId, true, Encoding.UTF8.GetString(record.Value)));
            }
            else if (TransactionMarker.Read(batch) is { IsCommit: true })
            {
                values = values.ConvertAll(
                    each => each.Producer == header.ProducerId ? each with { IsOpen = false } : each);
            }
            else
            {
                values.RemoveAll(each => each.IsOpen && each.Producer == header.ProducerId);
            }
        }
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    private async Task RecoverFoldersAsync(string[] folders)
    {
        await cluster[1].StopAsync();
        foreach (string folder in folders)
        {
            Directory.Delete(folder, recursive: true);
            foreach ((string path, byte[]? bytes) in _saved.Where(
                each => each.Key.StartsWith(folder, StringComparison.Ordinal)))
            {
                Directory.CreateDirectory(bytes is null ? path : Path.GetDirectoryName(path)!);
                if (bytes is not null)
                    await File.WriteAllBytesAsync(path, bytes, Token);
            }
        }

        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(1), NullLoggerFactory.Instance);
        using (var recovery = new ClusterRecovery(cluster[1].Options, environment))
            await recovery.ConfirmAsync(await recovery.PlanAsync(new() { Survivors = [new(1)] }, Token), Token);
        await RunAsync();
    }

    private Task RunAsync()
    {
        cluster[1].Start();
        return NodeCluster.UntilAsync(() => cluster[1].Node is { IsReady: true }, "the broker restarts");
    }
}
