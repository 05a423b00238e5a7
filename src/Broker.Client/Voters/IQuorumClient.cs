using Broker.Model;

namespace Broker.Client.Voters;

/// <inheritdoc cref="QuorumClient"/>
public interface IQuorumClient
{
    /// <inheritdoc cref="QuorumClient.DescribeAsync"/>
    Task<QuorumDescription> DescribeAsync(CancellationToken token = default);

    /// <inheritdoc cref="QuorumClient.AddVoterAsync"/>
    Task AddVoterAsync(BrokerId broker, CancellationToken token = default);

    /// <inheritdoc cref="QuorumClient.RemoveVoterAsync"/>
    Task RemoveVoterAsync(BrokerId broker, CancellationToken token = default);
}
