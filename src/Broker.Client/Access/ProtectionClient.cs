using Broker.Client.Administration;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Client.Access;

/// <inheritdoc cref="IProtectionClient"/>
internal sealed class ProtectionClient : IProtectionClient
{
    private readonly AdminClient _admin;

    internal ProtectionClient(AdminClient admin) => _admin = admin;

    /// <summary>Lists the protections. Without Describe on the cluster, only those of the caller's topics.</summary>
    public async Task<IReadOnlyList<ProtectionStatus>> ListAsync(CancellationToken token = default) =>
        (await RunAsync(ProtectionOperations.List, new(), "cannot list protections", token).ConfigureAwait(false))
        .Protections;

    /// <summary>
    /// Makes the brokers refuse deletions, purges and changes of configs that discard data, with
    /// <see cref="ErrorCode.PolicyViolation"/>. Needs Alter on the names or the cluster, and feature level 12.
    /// </summary>
    /// <param name="protection">The name or prefix.</param>
    /// <param name="validateOnly">Fails in the same way, and changes nothing.</param>
    /// <param name="token">Cancels the wait.</param>
    /// <exception cref="RequestException">The name is invalid, or access is denied.</exception>
    public Task<ChangeProtectionResponse> AddAsync(
        Protection protection, bool validateOnly = false, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(protection);
        return RunAsync(ProtectionOperations.Add, new(protection, validateOnly), $"cannot protect {protection}", token);
    }

    /// <summary>Lifts a protection, if it exists. Needs Alter on the names or the cluster.</summary>
    public Task<ChangeProtectionResponse> RemoveAsync(Protection protection, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(protection);
        string failed = $"cannot lift the protection of {protection}";
        return RunAsync(ProtectionOperations.Remove, new(protection), failed, token);
    }

    public async Task<IReadOnlyList<ChangeReview>> ReviewAsync(
        IReadOnlyList<ProposedChange> changes, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(changes);
        return (await RunAsync(ProtectionOperations.Review, new(changes), "the dry run failed", token)
            .ConfigureAwait(false)).Reviews;
    }

    private async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class =>
        await _admin.Operations.TryRunAsync(operation, request, failed, token).ConfigureAwait(false)
        ?? throw ApacheKafka.OrOlder(failed, "protections and dry runs need brokers of release 1.3.0; upgrade them");
}
