using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Faults;
using Broker.Chaos.Harness.Clients;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Harness.Failovers;

/// <summary>
/// What users notice when somebody fails: who leads a partition, who leads the metadata, who coordinates a group.
/// </summary>
internal static class Gauges
{
    public const string Topic = "failover";

    /// <summary>One after the other, records to one partition; changes of a config; commits of a group.</summary>
    public static async Task<ImmutableArray<Gauge>> MakeAsync(Aim aim, string bootstrap) => aim switch
    {
        Aim.Leader =>
        [
            await WritingAsync(new SdkLibrary(ClientOptions.For(bootstrap))),
            await WritingAsync(new RdkafkaLibrary(ClientOptions.For(bootstrap))),
        ],
        Aim.MetadataLeader => [Configuring(bootstrap)],
        Aim.Coordinator => [Committing(new RdkafkaLibrary(ClientOptions.For(bootstrap)))],
        _ => throw new ArgumentOutOfRangeException(nameof(aim), aim, "unknown failover target"),
    };

    private static async Task<Gauge> WritingAsync(IClientLibrary library)
    {
        IRecordWriter writer = await library.CreateWriterAsync();
        long value = 0;
        return new Gauge(library.Name, () => SucceedsAsync(async () =>
            await writer.SendAsync(new TopicPartition(Topic, 0), value++)));
    }

    private static Gauge Configuring(string bootstrap)
    {
        ClientOptions options = ClientOptions.For(bootstrap) with
        {
            ConnectTimeout = TimeSpan.FromSeconds(1),
            RequestTimeout = TimeSpan.FromSeconds(1),
            OperationTimeout = TimeSpan.FromSeconds(1),
        };
        int turn = 0;
        return new Gauge("native", () => SucceedsAsync(async () =>
        {
            await using BrokerClient client = await BrokerClient.ConnectAsync(options);
            await client.Admin.AlterTopicConfigsAsync(
                Topic, new Dictionary<string, string?> { ["retention.ms"] = $"{1_000_000_000 + (turn++ % 2)}" }, []);
        }));
    }

    private static Gauge Committing(RdkafkaLibrary library)
    {
        OffsetCommitter committer = new(library, Topic);
        return new Gauge(library.Name, () => SucceedsAsync(committer.CommitAsync));
    }

    private static async Task<bool> SucceedsAsync(Func<Task> act)
    {
        try
        {
            await act();
            return true;
        }
        catch (Exception failure) when (
            failure is InDoubtException or RefusedException or RequestException or UnreachableException)
        {
            return false;
        }
    }
}
