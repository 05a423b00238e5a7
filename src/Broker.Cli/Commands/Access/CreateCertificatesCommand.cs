using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Server.Security.Tls;

namespace Broker.Cli.Commands.Access;

/// <summary><c>broker tls create</c></summary>
internal sealed class CreateCertificatesCommand : Command
{
    private const int MaxDays = 3650;

    private readonly Argument<string> _directory = new("directory")
    {
        Description = "Where to write the files. An existing CA there is reused",
    };

    private readonly Option<string[]> _brokers = new("--broker")
    {
        Description = "[ID=]HOST,HOST…: the names and addresses of one broker. Repeatable; ids count from 1",
    };

    private readonly Option<string[]> _clients = new("--client") { Description = "A client's name. Repeatable" };
    private readonly Option<bool> _renew = new("--renew") { Description = "Replace certificates; needs the CA" };

    private readonly Option<bool> _createAuthority = new("--create-ca")
    {
        Description = "Create a CA if the directory has none, even with --renew or beside existing certificates",
    };

    private readonly Option<int> _days = Days();

    public CreateCertificatesCommand()
        : base("create", "Create a CA, and certificates for brokers and clients")
    {
        Arguments.Add(_directory);
        Options.AddAll(_brokers, _clients, _days, _renew, _createAuthority, CommonOptions.Format(), DryRun.Option());
        SetAction(Run);
    }

    public static Option<int> Days() => new("--days")
    {
        Description = "How long the certificates are valid",
        DefaultValueFactory = _ => 365,
    };

    public static TimeSpan ValidityOf(ParseResult parsed, Option<int> days) =>
        parsed.GetValue(days) is >= 1 and <= MaxDays and var count
            ? TimeSpan.FromDays(count)
            : throw new UsageException($"--days must be from 1 to {MaxDays}");

    private static (int Id, string[] Hosts) ParseBroker(string text, int index)
    {
        string[] parts = text.Split('=', 2);
        int id = index + 1;
        return parts.Length == 1 || (int.TryParse(parts[0], out id) && id >= 0)
            ? (id, parts[^1].Split(',', StringSplitOptions.TrimEntries))
            : throw new UsageException($"--broker {text}: write HOST,HOST or ID=HOST,HOST");
    }

    private static bool HasIssued(string directory) => Directory.Exists(directory)
        && Directory.GetFiles(directory, "broker-*.pem").Concat(Directory.GetFiles(directory, "client-*.pem")).Any();

    private static JsonObject ToJson(CertificateAuthority authority, bool isNew, List<Keystore> issued) => new()
    {
        ["truststore"] = authority.CertificateFile,
        ["createdCa"] = isNew,
        ["keystores"] = issued.Select(keystore => new JsonObject
        {
            ["path"] = keystore.Path,
            ["broker"] = keystore.Broker,
            ["client"] = keystore.Client,
        }).ToJson(),
    };

    private void Run(ParseResult parsed)
    {
        string directory = parsed.GetRequiredValue(_directory);
        (int Id, string[] Hosts)[] brokers = [.. (parsed.GetValue(_brokers) ?? []).Select(ParseBroker)];
        string[] clients = parsed.GetValue(_clients) ?? [];
        string[] files = [.. brokers.Select(b => $"broker-{b.Id}.pem"), .. clients.Select(c => $"client-{c}.pem")];
        if (files.Length == 0 || files.Distinct().Count() < files.Length)
            throw new UsageException("give at least one --broker HOST or --client NAME, and no id or name twice");
        TimeSpan validity = ValidityOf(parsed, _days);
        if (!parsed.GetValue(_renew) && Array.Find(files, f => File.Exists(Path.Combine(directory, f))) is { } taken)
            throw new UsageException($"{taken} exists; add --renew to replace it, or use --broker ID=HOST");

        bool hasAuthority = CertificateAuthority.Exists(directory);
        if (!hasAuthority && !parsed.GetValue(_createAuthority) && (parsed.GetValue(_renew) || HasIssued(directory)))
        {
            throw new UsageException($"{directory} has no CA (ca.crt and ca.key), and no broker or client would trust "
                + "a new one. Name the directory that holds the CA, or copy it there. To start a new CA, add "
                + "--create-ca.");
        }

        if (parsed.IsDryRun())
        {
            string names = string.Join(", ", hasAuthority ? files : files.Prepend("a new CA"));
            DryRun.Print(parsed, $"write {names} to {directory}");
            return;
        }

        try
        {
            TextWriter progress = parsed.GetFormat().ProgressWriter();
            var authority = new CertificateAuthority(directory, TimeProvider.System);
            if (!hasAuthority)
                progress.WriteLine("Created a new CA.");
            progress.WriteLine($"{authority.CertificateFile}: ssl.truststore.location of all brokers and clients");
            List<Keystore> issued = [];
            foreach ((int id, string[] hosts) in brokers)
                Add(new(authority.IssueBroker(id, hosts, validity), id, null), hosts[0]);
            foreach (string name in clients)
                Add(new(authority.IssueClient(name, validity), null, name), $"User:CN={name}");
            progress.WriteLine("Keep ca.key off the brokers. It is needed only to issue certificates.");
            parsed.PrintResult(ToJson(authority, !hasAuthority, issued));

            void Add(Keystore keystore, string owner)
            {
                issued.Add(keystore);
                progress.WriteLine($"{keystore.Path}: keystore of {owner}");
            }
        }
        catch (CryptographicException e)
        {
            throw new IOException($"cannot use the CA in {directory}: {e.Message}", e);
        }
    }

    private sealed record Keystore(string Path, int? Broker, string? Client);
}
