using Broker.Protocol.Admin.Teams;

namespace Broker.Client.Access;

/// <inheritdoc cref="TeamClient"/>
public interface ITeamClient
{
    /// <inheritdoc cref="TeamClient.ListAsync"/>
    Task<IReadOnlyList<TeamStatus>> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="TeamClient.SetAsync"/>
    Task<TeamStatus> SetAsync(TeamLimits limits, CancellationToken token = default);

    /// <inheritdoc cref="TeamClient.ValidateAsync"/>
    Task<TeamStatus> ValidateAsync(TeamLimits limits, CancellationToken token = default);

    /// <inheritdoc cref="TeamClient.RemoveAsync"/>
    Task<bool> RemoveAsync(string prefix, CancellationToken token = default);
}
