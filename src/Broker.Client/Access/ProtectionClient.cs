using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Client.Access;

/// <inheritdoc cref="IProtectionClient"/>
internal sealed class ProtectionClient : IProtectionClient
{
    private readonly AdminOperations _operations;

    internal ProtectionClient(AdminClient admin) => _operations = admin.Operations;

    /// <summary>Lists the protections. Without Describe on the cluster, only those of the caller's topics.</summary>
    public async Task<IReadOnlyList<ProtectionStatus>> ListAsync(CancellationToken token = default) =>
        (await _operations.RunAsync(ProtectionOperations.List, new(), "cannot list protections", token)
            .ConfigureAwait(false)).Protections;

    /// <summary>
    /// Makes the brokers refuse deletions, purges and changes of configs that discard data, with
    /// <see cref="ErrorCode.PolicyViolation"/>. Needs Alter on the names or the cluster.
    /// </summary>
    /// <param name="protection">The name or prefix.</param>
    /// <param name="validateOnly">Fails in the same way, and changes nothing.</param>
    /// <param name="token">Cancels the wait.</param>
    /// <exception cref="RequestException">The name is invalid, or access is denied.</exception>
    public Task<ChangeProtectionResponse> AddAsync(
        Protection protection, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(protection);
        string failed = $"cannot protect {protection}";
        return _operations.RunAsync(ProtectionOperations.Add, new(protection, validateOnly), failed, token);
    }

    /// <summary>Lifts a protection, if it exists. Needs Alter on the names or the cluster.</summary>
    public Task<ChangeProtectionResponse> RemoveAsync(Protection protection, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(protection);
        string failed = $"cannot lift the protection of {protection}";
        return _operations.RunAsync(ProtectionOperations.Remove, new(protection), failed, token);
    }

    public async Task<IReadOnlyList<ChangeReview>> ReviewAsync(
        IReadOnlyList<ProposedChange> changes, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(changes);
        return (await _operations.RunAsync(ProtectionOperations.Review, new(changes), "the dry run failed", token)
            .ConfigureAwait(false)).Reviews;
    }
}
