using System.CommandLine;
using System.Security.Cryptography;
using Broker.Cli.Input;
using Broker.Client;

namespace Broker.Cli.Commands.Apps;

/// <summary>A command that gives an application a password, and writes its credentials file.</summary>
internal abstract class CredentialsCommand : ResultCommand
{
    private readonly Option<string> _file =
        new("--file") { Description = "The credentials file; default: NAME.properties" };

    private readonly Option<bool> _readsPassword =
        new("--read-password") { Description = "Read the password from standard input, instead of generating one" };

    protected CredentialsCommand(string name, string description)
        : base(name, description)
    {
        Arguments.Add(User);
        Options.AddAll(_file, _readsPassword, DryRun.Option());
    }

    protected Argument<string> User { get; } = NameArgument();

    public static Argument<string> NameArgument()
    {
        Argument<string> name = new("name") { Description = "The application's user name" };
        name.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<string>() is "" or ['U', 's', 'e', 'r', ':', ..])
                result.AddError("write the application's user name, without User:");
        });
        return name;
    }

    /// <summary>It has only letters and digits, so that it needs no quoting in a URL or a shell.</summary>
    protected static string NewPassword() => RandomNumberGenerator.GetHexString(48, lowercase: true);

    protected bool ReadsPassword(ParseResult parsed) => parsed.GetValue(_readsPassword);

    /// <summary>Null unless the user supplies the password.</summary>
    protected async Task<string?> ReadPasswordAsync(ParseResult parsed, CancellationToken token) =>
        !ReadsPassword(parsed) ? null
        : await PasswordInput.ReadAsync(token) is var password && password == password.Trim() ? password
        : throw new UsageException("a credentials file cannot hold a password that starts or ends with a space");

    protected async Task<AppFile> OpenFileAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string user = parsed.GetRequiredValue(User);
        string path = parsed.GetValue(_file) ?? (Path.GetFileName(user) == user
            ? $"{user}.properties"
            : throw new UsageException($"'{user}' cannot name a file; add --file"));
        if (Connection.Sasl is null)
        {
            throw new UsageException("applications log in with passwords, so run this with a --profile that connects "
                + "to a SASL listener; see docs/operate/security.md");
        }

        return new(path, user, await client.Admin.DescribeClusterAsync(token));
    }
}
