using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>
/// One way to talk to the cluster: our own SDK or librdkafka. Everything made from it has connections of its own, as
/// separate programs would have. Nothing takes a token: every call ends by itself within seconds, so that every
/// operation of a history has its completion.
/// </summary>
internal interface IClientLibrary
{
    string Name { get; }

    /// <summary>Why it can't be a member of a group; null if it can.</summary>
    string? LacksGroups { get; }

    /// <summary>Why it has no transactions; null if it has.</summary>
    string? LacksTransactions { get; }

    /// <summary>The address and credentials, for clients that a workload makes by itself.</summary>
    ClientOptions Connection { get; }

    /// <summary>Null if workers use the SDK.</summary>
    IQueueLinks? Links => null;

    /// <summary>An idempotent producer that waits for all replicas.</summary>
    /// <exception cref="InDoubtException">The cluster can't be reached.</exception>
    Task<IRecordWriter> CreateWriterAsync();

    /// <summary>A writer that makes each record a batch, if the library can, so that a few fill its pipeline.</summary>
    Task<IRecordWriter> CreateUnbatchedWriterAsync() => CreateWriterAsync();

    /// <summary>A consumer of these partitions. Each begins at an offset, or as <see cref="Position"/> says.</summary>
    /// <exception cref="InDoubtException">The cluster can't be reached, or a partition has no leader.</exception>
    Task<IRecordReader> CreateReaderAsync(IReadOnlyDictionary<TopicPartition, long> from);

    /// <summary>A consumer that shares these topics with the other members of its group.</summary>
    /// <exception cref="InDoubtException">The cluster can't be reached.</exception>
    Task<IGroupMember> CreateMemberAsync(string group, IEnumerable<string> topics);

    /// <summary>A transactional producer. It talks to nobody before its first transaction.</summary>
    /// <param name="id">Its transactional id, which nobody else uses at the same time.</param>
    ITransactor CreateTransactor(string id);
}
