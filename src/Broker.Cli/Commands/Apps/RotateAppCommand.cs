using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Access;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;

namespace Broker.Cli.Commands.Apps;

/// <summary><c>broker app rotate</c></summary>
internal sealed class RotateAppCommand : CredentialsCommand
{
    private readonly Option<bool> _finish =
        new("--finish") { Description = "End the old password, and close the connections that still use it" };

    public RotateAppCommand()
        : base("rotate", "Write a new password to the credentials file; the old one works until --finish") =>
        Options.Add(_finish);

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        if (parsed.GetValue(_finish) && ReadsPassword(parsed))
            throw new UsageException("--finish sets no password; remove --read-password");

        string user = parsed.GetRequiredValue(User);
        RotationState state = await RotationState.ReadAsync(client, user, token);
        return await (parsed.GetValue(_finish)
            ? FinishAsync(client, user, state, parsed, token)
            : StartAsync(client, user, parsed, token));
    }

    private async Task<Result?> StartAsync(
        BrokerClient client, string user, ParseResult parsed, CancellationToken token)
    {
        AppFile file = await OpenFileAsync(client, parsed, token);
        await file.CheckAsync(Connection, token);
        if (await StopsAtAsync(
            $"add a new password to '{user}', and write it to {file.Location}",
            _ => client.Rotations.StartAsync(new(user, NewPassword(), ValidateOnly: true), token)))
        {
            return null;
        }

        if (file.Password is null)
            file.SetConnection(Connection);
        else
            file.AddAuthorities(Connection);
        string password = await ReadPasswordAsync(parsed, token) ?? NewPassword();
        await file.WriteAfterAsync(password, () => client.Rotations.StartAsync(new(user, password), token));
        string describe = Shell.Command($"broker app describe {user}");
        return new(
            new JsonObject { ["user"] = user, ["file"] = file.Location },
            $"The new password of '{user}' is in {file.Location}. The old one still works.",
            "1. Give that file, or its password, to every instance of the application.",
            $"2. Run `{describe}`, until no connection uses the old password.",
            $"3. Run `{Shell.Command($"broker app rotate {user} --finish")}`.");
    }

    private async Task<Result?> FinishAsync(
        BrokerClient client, string user, RotationState state, ParseResult parsed, CancellationToken token)
    {
        if (await StopsAtAsync($"end the old passwords of '{user}'", ValidateAsync))
            return null;

        Revocation revocation = new() { Unconfirmed = (await client.Rotations.FinishAsync(user, token)).Unconfirmed };
        ExitCode = revocation.Report();
        JsonObject json = state.AddTo(new JsonObject { ["user"] = user });
        return state.OldPasswords == 0 ? new(json, $"'{user}' has no old password.") : new(
            json,
            $"Ended the old password of '{user}'.",
            new Block(() => state.PrintConnections("Closed these connections, which still used it:")));

        Task ValidateAsync(Preflight check)
        {
            if (state.Connections is [_, ..])
                check.Warn($"it closes {state.Connections.Length} connection(s); `broker app describe` lists them");
            return check.RequireClusterAsync(AclOperation.Alter);
        }
    }
}
