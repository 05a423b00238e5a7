using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Security;

namespace Broker.Client.Access;

/// <inheritdoc cref="IUserClient"/>
internal sealed class UserClient : IUserClient
{
    private readonly AdminClient _admin;

    internal UserClient(AdminClient admin) => _admin = admin;

    public async Task<IReadOnlyList<UserCredential>> ListAsync(CancellationToken token = default)
    {
        DescribeUserScramCredentialsResponse response =
            await _admin.AskAnyAsync(new DescribeUserScramCredentialsRequest(), token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, "cannot list users", response.ErrorMessage);
        return
        [
            .. from user in response.Results
               from info in user.CredentialInfos
               select new UserCredential(user.User, $"{ScramMechanism.Find(info.Mechanism)}", info.Iterations),
        ];
    }

    public Task SetPasswordAsync(
        string user, string password, int iterations = ScramMechanism.MinIterations, CancellationToken token = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(password);
        if (iterations is < ScramMechanism.MinIterations or > ScramMechanism.MaxIterations)
        {
            throw new ArgumentException(
                $"Use {ScramMechanism.MinIterations} to {ScramMechanism.MaxIterations} iterations.");
        }

        AlterUserScramCredentialsRequest request = new();
        foreach (ScramMechanism mechanism in ScramMechanism.All)
        {
            byte[] salt = ScramMechanism.NewSalt();
            AlterUserScramCredentialsRequest.Upsertion entry = request.Upsertions.Add();
            (entry.Name, entry.Mechanism, entry.Iterations, entry.Salt) = (user, mechanism.Id, iterations, salt);
            entry.SaltedPassword = mechanism.SaltPassword(password, salt, iterations);
        }

        return AlterAsync(request, $"cannot set the password of '{user}'", token);
    }

    public async Task DeleteAsync(string user, CancellationToken token = default)
    {
        AlterUserScramCredentialsRequest request = new();
        foreach (UserCredential credential in await ListAsync(token).ConfigureAwait(false))
        {
            if (credential.User == user && ScramMechanism.Find(credential.Mechanism) is { } mechanism)
                request.Deletions.Add(new() { Name = user, Mechanism = mechanism.Id });
        }

        if (request.Deletions.Count == 0)
            throw new RequestException(ErrorCode.ResourceNotFound, $"cannot delete '{user}'", "there is no such user");
        await AlterAsync(request, $"cannot delete '{user}'", token).ConfigureAwait(false);
    }

    private async Task AlterAsync(AlterUserScramCredentialsRequest request, string what, CancellationToken token)
    {
        AlterUserScramCredentialsResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);

        // Apache Kafka changes only one mechanism of a user in each request.
        if (response.Results.Any(result => result.ErrorCode == ErrorCode.DuplicateResource)
            && request.Upsertions.Count + request.Deletions.Count > 1)
        {
            foreach (var upsertion in request.Upsertions.ToArray())
                await AlterAsync(new() { Upsertions = { upsertion } }, what, token).ConfigureAwait(false);
            foreach (var deletion in request.Deletions.ToArray())
                await AlterAsync(new() { Deletions = { deletion } }, what, token).ConfigureAwait(false);
            return;
        }

        foreach (AlterUserScramCredentialsResponse.UserResult result in response.Results)
            AdminClient.ThrowIfFailed(result.ErrorCode, what, result.ErrorMessage);
    }
}
