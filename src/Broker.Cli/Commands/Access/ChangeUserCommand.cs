using System.CommandLine;
using Broker.Cli.Input;
using Broker.Client;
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

    private readonly Option<int> _iterations = new("--iterations")
    {
        Description = $"Key derivation iterations, up to {ScramMechanism.MaxIterations}",
        DefaultValueFactory = _ => ScramMechanism.MinIterations,
    };

    public ChangeUserCommand(bool sets)
        : base(
            sets ? "set" : "delete",
            sets ? "Create a user, or replace its password at once; it is read from standard input" : "Delete a user")
    {
        _sets = sets;
        Arguments.Add(_user);
        Options.AddAll(CommonOptions.Format(), DryRun.Option());
        if (sets)
            Options.Add(_iterations);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string user = parsed.GetRequiredValue(_user);
        if (_sets && user.StartsWith("User:", StringComparison.Ordinal))
            throw new UsageException("write the user name without User:");

        // Before the deletion, because a user may delete itself.
        var dependencies =
            _sets ? [] : await DependencyWarnings.FindAsync(client, $"User:{user}", Console.Error.WriteLine, token);
        if (await StopsAtAsync(
            _sets ? $"set the password of '{user}'" : $"delete user '{user}'",
            check => ValidateAsync(check, client, user, parsed, token)))
        {
            return;
        }

        string? password = _sets ? await PasswordInput.ReadAsync(token) : null;
        Revocation revocation = new();
        await revocation.AwaitAsync(password is not null
            ? client.Users.SetPasswordAsync(user, password, parsed.GetValue(_iterations), token)
            : client.Users.DeleteAsync(user, token));
        parsed.PrintResult(
            new() { ["user"] = user, ["deleted"] = !_sets },
            _sets ? $"Set the password of '{user}'." : $"Deleted user '{user}'.");
        DependencyWarnings.Report(dependencies, Console.Error.WriteLine);
        ExitCode = revocation.Report();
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
            check.Warn("the user exists, so its connections would be closed; `broker app rotate` keeps them working");
    }
}
