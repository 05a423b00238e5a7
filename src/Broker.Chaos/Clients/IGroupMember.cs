using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>A member of a consumer group. A poll brings no records of partitions that it has lost meanwhile.</summary>
internal interface IGroupMember : IRecordReader
{
    /// <summary>
    /// Where the group is to go on in each partition that this member has and has read from since its last commit.
    /// </summary>
    IReadOnlyDictionary<TopicPartition, long> Uncommitted { get; }

    /// <summary>Commits what <see cref="Uncommitted"/> says.</summary>
    /// <exception cref="InDoubtException">It may be committed or not. The member is still of use.</exception>
    Task CommitAsync();

    /// <summary>A transaction has committed what <see cref="Uncommitted"/> says.</summary>
    void Settle();

    /// <summary>Reads again what it has read since its last commit.</summary>
    /// <exception cref="InDoubtException">It can't; this member is of no use any more.</exception>
    Task RewindAsync();

    /// <summary>What the group has committed, −1 for nothing.</summary>
    /// <exception cref="InDoubtException">Nobody told. The member is still of use.</exception>
    Task<IReadOnlyDictionary<TopicPartition, long>> CommittedAsync(IEnumerable<TopicPartition> partitions);
}
