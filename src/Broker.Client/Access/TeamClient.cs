using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin.Teams;

namespace Broker.Client.Access;

/// <summary>
/// Manages the limits of name prefixes. Against Apache Kafka, every method throws a
/// <see cref="RequestException"/> with <see cref="ErrorCode.UnsupportedVersion"/>. Thread-safe.
/// </summary>
internal sealed class TeamClient
{
    private readonly AdminOperations _operations;

    internal TeamClient(AdminClient admin) => _operations = admin.Operations;

    /// <summary>
    /// Lists limits and usage by prefix. Without Describe on the cluster, it lists only the teams in which the caller
    /// may describe a topic.
    /// </summary>
    public async Task<IReadOnlyList<TeamStatus>> ListAsync(CancellationToken token = default) =>
        (await _operations.RunAsync(TeamOperations.List, new(), "cannot list teams", token).ConfigureAwait(false))
        .Teams;

    /// <summary>
    /// Creates a team, or replaces all of its limits. A limit below the usage stops growth, and deletes nothing.
    /// Needs Alter on the cluster.
    /// </summary>
    /// <exception cref="RequestException">A limit or the prefix is invalid, or access is denied.</exception>
    public Task<TeamStatus> SetAsync(TeamLimits limits, CancellationToken token = default) =>
        ChangeAsync(limits, validateOnly: false, token);

    /// <summary>Fails as <see cref="SetAsync"/> would, and changes nothing.</summary>
    public Task<TeamStatus> ValidateAsync(TeamLimits limits, CancellationToken token = default) =>
        ChangeAsync(limits, validateOnly: true, token);

    /// <summary>Removes a team's limits, and keeps its topics. Needs Alter on the cluster.</summary>
    /// <returns>False if the prefix had no limits, which is also possible after an internal retry.</returns>
    public async Task<bool> RemoveAsync(string prefix, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(prefix);
        string failed = $"cannot remove the limits of team '{prefix}'";
        return (await _operations.RunAsync(TeamOperations.Remove, new(prefix), failed, token).ConfigureAwait(false))
            .Existed;
    }

    private Task<TeamStatus> ChangeAsync(TeamLimits limits, bool validateOnly, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(limits);
        string failed = $"cannot set the limits of team '{limits.Prefix}'";
        return _operations.RunAsync(TeamOperations.Set, new(limits, validateOnly), failed, token);
    }
}
