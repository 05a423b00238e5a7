using Broker.Client.Administration;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Access;

namespace Broker.Client.Access;

/// <summary>Changes passwords in two steps, between which the old one works too. Thread-safe.</summary>
internal sealed class RotationClient(AdminClient admin)
{
    /// <summary>Needs Describe on the cluster. Empty if the broker cannot rotate passwords.</summary>
    public async Task<PasswordStates> DescribeAsync(CancellationToken token)
    {
        try
        {
            return await admin.Operations
                .RunAsync(AccessOperations.DescribePasswords, new(), "cannot list users", token).ConfigureAwait(false);
        }
        catch (RequestException e) when (e.IsFeatureMissing)
        {
            return new([], []);
        }
    }

    /// <summary>Needs Alter on the cluster.</summary>
    public Task<Rotation> StartAsync(RotatePasswordRequest request, CancellationToken token) =>
        RunAsync(AccessOperations.RotatePassword, request, $"cannot rotate the password of '{request.User}'", token);

    /// <summary>Needs Alter on the cluster.</summary>
    public Task<FinishedRotation> FinishAsync(string user, CancellationToken token) =>
        RunAsync(AccessOperations.FinishRotation, new(user), $"cannot finish the rotation of '{user}'", token);

    private async Task<TResponse> RunAsync<TRequest, TResponse>(
        AdminOperation<TRequest, TResponse> operation, TRequest request, string failed, CancellationToken token)
        where TRequest : class
        where TResponse : class
    {
        TResponse? response;
        try
        {
            response = await admin.Operations.TryRunAsync(operation, request, failed, token).ConfigureAwait(false);
        }
        catch (RequestException e) when (e.IsFeatureMissing)
        {
            // A broker of 1.4.0 does not know the operation, so it cannot name the level.
            throw new RequestException(
                e.Code, failed, "it needs feature level 14: upgrade all brokers, and run 'broker cluster finalize'", e);
        }

        return response ?? throw ApacheKafka.Lacks(failed);
    }
}
