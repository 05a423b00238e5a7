using Broker.Protocol.Security;

namespace Broker.Client.Access;

/// <inheritdoc cref="UserClient"/>
public interface IUserClient
{
    /// <inheritdoc cref="UserClient.ListAsync"/>
    Task<IReadOnlyList<UserCredential>> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="UserClient.SetPasswordAsync"/>
    Task SetPasswordAsync(
        string user, string password, int iterations = ScramMechanism.MinIterations, CancellationToken token = default);

    /// <inheritdoc cref="UserClient.DeleteAsync"/>
    Task DeleteAsync(string user, CancellationToken token = default);
}
