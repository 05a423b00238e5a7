using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Security.Sasl;

namespace Broker.Server.Services.Access;

/// <summary>
/// Records in the metadata that a stored password has replaced one in this broker's settings, so that deleting the user
/// does not bring that one back. Each broker records its own, because their settings can differ. Thread-safe.
/// </summary>
/// <param name="passwords">Null if the broker checks no passwords.</param>
internal sealed class SpentPasswords(IClusterView cluster, IController controller, Passwords? passwords)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(5);

    public bool HasWork => passwords?.ConfiguredUsers.Any() == true;

    /// <summary>Succeeds at once if the user has no configured password that could still work.</summary>
    public async Task<ChangeResult> RecordAsync(string user, TimeSpan timeout, CancellationToken cancellation)
    {
        if (passwords?.FindUnspent(user) is not { } configured)
            return default;
        if (PasswordPlanner.RequireLevel(cluster.Image, "Retiring that password") is { } tooOld)
        {
            return (
                ErrorCode.PolicyViolation,
                $"Deleting '{user}' would bring back its password in the settings of broker {cluster.Self}. "
                + tooOld.Message);
        }

        return await controller.ChangePasswordsAsync(new SpendPassword(configured), timeout, cancellation);
    }

    public async Task RunAsync(MetadataWatch watch, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            (object credentials, int level) = (watch.Image.Access.Credentials, watch.Image.Level);
            bool hasFailed = false;
            foreach (string user in level < FeatureLevel.FormerPasswords ? [] : passwords!.ConfiguredUsers)
            {
                hasFailed |= watch.Image.Access.CredentialsOf(user).Any()
                    && (await RecordAsync(user, RetryInterval, stop)).Code != ErrorCode.None;
            }

            await watch.UntilAsync(
                image => !ReferenceEquals(image.Access.Credentials, credentials) || image.Level != level,
                hasFailed ? RetryInterval : Timeout.InfiniteTimeSpan,
                stop);
        }
    }
}
