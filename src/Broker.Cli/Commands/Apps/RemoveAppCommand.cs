using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model.Acls;
using Broker.Protocol;

namespace Broker.Cli.Commands.Apps;

/// <summary><c>broker app remove</c></summary>
internal sealed class RemoveAppCommand : ResultCommand
{
    private readonly Argument<string> _user = CredentialsCommand.NameArgument();

    public RemoveAppCommand()
        : base("remove", "Delete an application's user and the ACLs that allow it something; its data stays")
    {
        Arguments.Add(_user);
        Options.Add(DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string user = parsed.GetRequiredValue(_user);
        if (user == Connection.Sasl?.Username || user is AclBinding.Wildcard or "ANONYMOUS")
            throw new UsageException($"'{user}' is your own user, or stands for other clients; name an application");

        // A denial stays, because a token or certificate can have the same name.
        AclFilter allows = new() { Principal = $"User:{user}", Permission = AclPermission.Allow };
        (bool exists, bool isConfigured, _) = await AppUser.ReadAsync(client, user, token);
        if (isConfigured)
        {
            throw new UsageException($"'{user}' logs in with a password from the brokers' settings. Replace that with "
                + "`broker user set`, and then remove the application");
        }

        int acls = (await client.Acls.ListAsync(allows, token)).Count;
        if (!exists && acls == 0)
            throw new RequestException(ErrorCode.ResourceNotFound, $"cannot remove '{user}'", "there is no such user");

        Action<string> warn = Console.Error.WriteLine;
        DependencyWarnings.Report(await DependencyWarnings.FindAsync(client, allows.Principal, warn, token), warn);
        string subject = exists ? $"the user '{user}' and its {acls} ACL(s)" : $"the {acls} ACL(s) of '{user}'";
        if (await StopsAtAsync($"delete {subject}", check => check.RequireClusterAsync(AclOperation.Alter)))
            return null;

        Revocation revocation = new();
        if (exists)
            await revocation.AwaitAsync(client.Users.DeleteAsync(user, token));
        await revocation.AwaitAsync(client.Acls.DeleteAsync([allows], token));
        ExitCode = revocation.Report();
        return new(
            new JsonObject { ["user"] = user, ["deleted"] = exists, ["deletedAcls"] = acls },
            $"Deleted {subject}. Its topics, queues and groups stay.");
    }
}
