using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Client.Access;

/// <summary>
/// Runs dry runs of changes. Against Apache Kafka, a call throws a
/// <see cref="RequestException"/> with <see cref="ErrorCode.UnsupportedVersion"/>. Thread-safe.
/// </summary>
public interface IProtectionClient
{
    /// <summary>
    /// Reports what each change would discard or affect, in order, and changes nothing. Needs Describe on what would be
    /// deleted, DescribeConfigs on what would be configured, and Describe on the cluster for a creation.
    /// </summary>
    Task<IReadOnlyList<ChangeReview>> ReviewAsync(
        IReadOnlyList<ProposedChange> changes, CancellationToken token = default);
}
