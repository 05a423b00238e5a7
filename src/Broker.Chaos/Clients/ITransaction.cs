using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>What can be done in a transaction while it is open. What fails makes it fail.</summary>
internal interface ITransaction
{
    /// <summary>Records of one partition stand in the order of these calls, also if nobody waits in between.</summary>
    /// <returns>Its offset once it is acknowledged; null where the acknowledgement does not say.</returns>
    Task<long?> SendAsync(TopicPartition partition, long value);

    /// <summary>Commits with the transaction what <see cref="IGroupMember.Uncommitted"/> says.</summary>
    /// <param name="member">Made by the same library.</param>
    Task CommitOffsetsAsync(IGroupMember member);
}
