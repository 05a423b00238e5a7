using Broker.Protocol.Security;

namespace Broker.Client.Access;

/// <summary>
/// Manages the users of SCRAM and PLAIN. Listing needs Describe on the cluster, and changing needs Alter. Thread-safe.
/// </summary>
public interface IUserClient
{
    /// <summary>Lists all stored credentials.</summary>
    /// <exception cref="RequestException">The caller is not authorized.</exception>
    Task<IReadOnlyList<UserCredential>> ListAsync(CancellationToken token = default);

    /// <summary>Creates a user or changes its password, for both SCRAM mechanisms. Only salted keys are sent.</summary>
    /// <param name="iterations">The SCRAM iteration count, from 4,096 (the default) to 16,384.</param>
    /// <exception cref="RequestException">The name is invalid, or the caller is not authorized.</exception>
    /// <exception cref="ArgumentException">The password is empty, or the iteration count is out of range.</exception>
    Task SetPasswordAsync(
        string user, string password, int iterations = ScramMechanism.MinIterations, CancellationToken token = default);

    /// <summary>Deletes a user's credentials. Its ACLs remain, and its open sessions last until they expire.</summary>
    /// <exception cref="RequestException">The user does not exist, or the caller is not authorized.</exception>
    Task DeleteAsync(string user, CancellationToken token = default);
}
