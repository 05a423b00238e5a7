using Broker.Protocol.Admin.Protecting;

namespace Broker.Client.Access;

/// <inheritdoc cref="ProtectionClient"/>
public interface IProtectionClient
{
    /// <inheritdoc cref="ProtectionClient.ListAsync"/>
    Task<IReadOnlyList<ProtectionStatus>> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="ProtectionClient.AddAsync"/>
    Task<ChangeProtectionResponse> AddAsync(
        Protection protection, bool validateOnly = false, CancellationToken token = default);

    /// <inheritdoc cref="ProtectionClient.RemoveAsync"/>
    Task<ChangeProtectionResponse> RemoveAsync(Protection protection, CancellationToken token = default);

    /// <inheritdoc cref="ProtectionClient.ReviewAsync"/>
    Task<IReadOnlyList<ChangeReview>> ReviewAsync(
        IReadOnlyList<ProposedChange> changes, CancellationToken token = default);
}
