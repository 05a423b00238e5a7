using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Client.Security;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Security;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker user set</c> and <c>delete</c>. No password is an argument, which others could see.</summary>
internal sealed class ChangeUserCommand : ClientCommand
{
    private readonly bool _sets;
    private readonly Argument<string> _user = new("user") { Description = "The user name, without User:" };
    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    private readonly Option<int> _iterations = new("--iterations")
    {
        Description = $"Key derivation iterations, up to {ScramMechanism.MaxIterations}",
        DefaultValueFactory = _ => ScramMechanism.MinIterations,
    };

    public ChangeUserCommand(bool sets)
        : base(
            sets ? "set" : "delete",
            sets ? "Create a user or change its password, which is read from standard input" : "Delete a user")
    {
        _sets = sets;
        Arguments.Add(_user);
        Options.AddAll(_format, DryRun.Option());
        if (sets)
            Options.Add(_iterations);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string user = parsed.GetRequiredValue(_user);
        if (_sets && user.StartsWith("User:", StringComparison.Ordinal))
            throw new UsageException("write the user name without User:");

        // Before the deletion, because a user may delete itself.
        var dependencies = _sets ? [] : await DependencyWarnings.FindAsync(client, $"User:{user}", token);
        bool isBootstrap = !_sets && await IsBootstrapUserAsync(client, user, token);
        if (await StopsAtAsync(
            _sets ? $"set the password of '{user}'" : $"delete user '{user}'",
            check => ValidateAsync(check, client, user, parsed, token)))
        {
            return;
        }

        string? password = _sets ? await ReadPasswordAsync(token) : null;
        await (password is not null
            ? client.Users.SetPasswordAsync(user, password, parsed.GetValue(_iterations), token)
            : client.Users.DeleteAsync(user, token));
        if (parsed.GetValue(_format) == OutputFormat.Json)
            Json.Print(new JsonObject { ["user"] = user, ["deleted"] = !_sets });
        else
            Console.WriteLine(_sets ? $"Set the password of '{user}'." : $"Deleted user '{user}'.");
        DependencyWarnings.Print(dependencies);
        if (isBootstrap)
        {
            Console.Error.WriteLine($"warning: '{user}' can now log in with the bootstrap password again. Remove the "
                + "sasl.bootstrap settings from every broker, and restart them");
        }

        if (_sets && Profile is { } profile && Connection.Sasl is { Mechanism: not SaslMechanism.OAuthBearer } login
            && login.Username == user && login.Password != password)
        {
            Console.Error.WriteLine($"warning: you log in as this user, so update {profile.PasswordSource}");
        }
    }

    private async Task ValidateAsync(
        Preflight check, BrokerClient client, string user, ParseResult parsed, CancellationToken token)
    {
        await check.RequireClusterAsync(AclOperation.Alter);
        bool exists = (await client.Users.ListAsync(token)).Any(each => each.User == user);
        Preflight.Require(_sets || exists, ErrorCode.ResourceNotFound, $"there is no user '{user}'");
        Preflight.Require(
            !_sets || parsed.GetValue(_iterations)
                is >= ScramMechanism.MinIterations and <= ScramMechanism.MaxIterations,
            ErrorCode.UnacceptableCredential,
            $"--iterations must be from {ScramMechanism.MinIterations} to {ScramMechanism.MaxIterations}");
        if (_sets && exists)
            check.Warn("the user exists, so its password would be replaced");
    }

    private static async Task<bool> IsBootstrapUserAsync(BrokerClient client, string user, CancellationToken token)
    {
        try
        {
            string broker = $"{(await client.Admin.DescribeClusterAsync(token)).Brokers[0].Id}";
            return (await client.Configs.DescribeAsync(ConfigResourceType.Broker, broker, token))
                .Any(each => each.Name == "sasl.bootstrap.user" && each.Value == user);
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException)
        {
            return false;
        }
    }

    private static string ReadLine()
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        StringBuilder line = new();
        for (int next; (next = input.Read()) is not (-1 or '\r' or '\n'); line.Append((char)next))
        {
            if (line.Length == SmallFile.MaxBytes)
                throw new UsageException($"the password on standard input exceeds {SmallFile.MaxBytes >> 20} MiB");
        }

        return line.Length > 0 ? $"{line}" : throw new UsageException("standard input has no password");
    }

    private static async Task<string> ReadPasswordAsync(CancellationToken token)
    {
        if (Console.IsInputRedirected)
            return await Task.Run(ReadLine, token).WaitAsync(token);

        string password = await Task.Run(() => Prompt("Password: "), token).WaitAsync(token);
        return password == await Task.Run(() => Prompt("Repeat it: "), token).WaitAsync(token)
            ? password
            : throw new UsageException("the passwords differ");
    }

    private static string Prompt(string label)
    {
        Console.Error.Write(label);
        string text = "";
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace && text.Length > 0)
                text = text[..^1];
            else if (!char.IsControl(key.KeyChar))
                text += key.KeyChar;
        }

        Console.Error.WriteLine();
        return text;
    }
}
