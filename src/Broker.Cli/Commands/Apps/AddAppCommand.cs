using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Access;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Workflows.Setup;

namespace Broker.Cli.Commands.Apps;

/// <summary><c>broker app add</c>. It never changes the password of an existing user.</summary>
internal sealed class AddAppCommand : CredentialsCommand
{
    private readonly Option<string> _prefix =
        new("--prefix") { Description = "The start of its topic, queue and group names; default: NAME and a dot" };

    private readonly Option<string[]> _reads =
        new("--read") { Description = "Another topic that it consumes (repeatable)", HelpName = "topic" };

    private readonly Option<string[]> _writes =
        new("--write") { Description = "Another topic that it produces to (repeatable)", HelpName = "topic" };

    public AddAppCommand()
        : base("add", "Create an application's user, ACLs and credentials file, or update them") =>
        Options.AddAll(_prefix, _reads, _writes);

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string user = parsed.GetRequiredValue(User);
        if (user == Connection.Sasl?.Username)
            throw new UsageException($"you log in as '{user}'; give the application a user of its own");

        AppFile file = await OpenFileAsync(client, parsed, token);
        bool exists = (await AppUser.ReadAsync(client, user, token)).Exists;

        // Repeating the command to renew the file must not grant the default prefix beside a chosen one.
        bool hasAcls = (await client.Acls.ListAsync(new() { Principal = $"User:{user}" }, token)).Count > 0;
        string? prefix = parsed.GetValue(_prefix) ?? (exists && hasAcls ? null : $"{user}.");
        AppAccess access = new(user, prefix, parsed.GetValue(_reads) ?? [], parsed.GetValue(_writes) ?? []);
        if (access.Mistake is { } mistake)
            throw new UsageException(mistake);

        string password = await ChoosePasswordAsync(file, exists, parsed, token);
        await ChangeAclsCommand.ReviewAsync(client, access.Acls, token);
        if (prefix is not null)
            await CheckOwnersAsync(client, user, prefix, isChosen: parsed.GetValue(_prefix) is not null, token);
        if (await StopsAtAsync(
            $"{(exists ? "update" : "add")} the application '{user}', and write {file.Location}",
            check => check.RequireClusterAsync(AclOperation.Alter)))
        {
            return null;
        }

        // The user comes last, so that an interrupted run leaves no password that only the cluster has.
        file.SetConnection(Connection);
        await file.WriteAfterAsync(password, () => client.Acls.CreateAsync(access.Acls, token));
        if (!exists)
            await client.Users.SetPasswordAsync(user, password, token: token);
        await VerifyAsync(file, token);

        ClientSettings settings = new(file, await ClientSettings.FindAmqpAsync(client, file.Cluster, token));
        string owns = prefix is null ? "" : $", which owns the names that start with '{prefix}'";
        return new(
            settings.AddTo(new JsonObject { ["user"] = user, ["created"] = !exists, ["prefix"] = prefix }),
            $"{(exists ? "Updated" : "Added")} '{user}'{owns}.",
            new Block(settings.Print));
    }

    /// <summary>Services of one team may share a prefix, but not by the default.</summary>
    private static async Task CheckOwnersAsync(
        BrokerClient client, string user, string prefix, bool isChosen, CancellationToken token)
    {
        AclFilter owning = AclFilter.Of(new("", AclOperation.All, AclResourceType.Topic, prefix)) with
        {
            Principal = null,
            ResourceName = null,
            PatternType = AclPatternType.Prefixed,
        };
        string[] owners =
        [
            .. from acl in await client.Acls.ListAsync(owning, token)
               where acl.Principal != $"User:{user}" && AppAccess.Overlap(acl.ResourceName, prefix)
               select $"{acl.Principal} ('{acl.ResourceName}')",
        ];
        if (owners is [])
            return;

        string problem = $"the prefix '{prefix}' overlaps that of {string.Join(", ", owners)}";
        await Console.Error.WriteLineAsync(isChosen
            ? $"broker: warning: {problem}"
            : throw new UsageException($"{problem}; choose another with --prefix, or name this one to share it"));
    }

    private static async Task VerifyAsync(AppFile file, CancellationToken token)
    {
        try
        {
            ClientOptions options = ClientOptions.FromFile(file.Location);
            await using BrokerClient own = await BrokerClient.ConnectAsync(options, token);
        }
        catch (Exception e) when (e is RequestException or UnreachableException)
        {
            throw new IOException(
                $"the application was added, but cannot log in with {file.Location}: {e.Message.TrimEnd('.')}. Add the "
                + "settings that this listener needs to that file, and run the command again.",
                e);
        }
    }

    private async Task<string> ChoosePasswordAsync(
        AppFile file, bool exists, ParseResult parsed, CancellationToken token)
    {
        bool works = await file.CheckAsync(Connection, token);
        string? given = await ReadPasswordAsync(parsed, token);

        // A deleted user does not get the password in its old file back.
        if (!exists)
            return given ?? NewPassword();
        if (given is null ? works : await file.AcceptsAsync(Connection, given, token))
            return given ?? file.Password!;

        string user = parsed.GetRequiredValue(User);
        throw new UsageException($"the user '{user}' exists, and "
            + (given is null ? $"{file.Location} does not have its password" : "has another password")
            + ". Name its credentials file with --file, or pass its password with --read-password. "
            + $"`{Shell.Command($"broker app rotate {user}")}` issues a new one, and keeps the old one working.");
    }
}
