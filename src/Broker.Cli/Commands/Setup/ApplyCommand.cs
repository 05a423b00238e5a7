using System.CommandLine;
using Broker.Cli.Output;
using Broker.Cli.Setup;
using Broker.Cli.Setup.Files;
using Broker.Client;
using Broker.Client.Security;

namespace Broker.Cli.Commands.Setup;

/// <summary><c>broker apply FILE</c></summary>
internal sealed class ApplyCommand : ClientCommand
{
    private const int Drifted = 3;

    private readonly Argument<string> _file =
        new("file") { Description = "A YAML or JSON setup file, or RabbitMQ's definitions.json; - for standard input" };
    private readonly ScopeOptions _scope = new();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<bool> _yes = new("--yes") { Description = "Make the changes; otherwise only print them" };
    private readonly Option<bool> _check = new("--check")
    {
        Description = $"Change nothing, and exit with {Drifted} if the cluster differs from the file",
    };

    private readonly Option<bool> _prune = new("--prune")
    {
        Description = "Also delete the resources that the file's sections do not list",
    };

    private readonly Option<string[]> _rotate = new("--rotate-password")
    {
        Description = "Also set the password of this existing user, or of all with '*'; may be repeated",
        HelpName = "user",
    };

    private readonly Option<bool> _convert = new("--convert-topics")
    {
        Description = "Convert topics that the file declares as queues; their records become jobs",
    };

    public ApplyCommand()
        : base("apply", "Make the cluster match a setup file, such as one from `broker export`; safe to repeat")
    {
        Arguments.Add(_file);
        Options.AddAll([_yes, _check, _prune, .. _scope.All, _rotate, _convert, _format]);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        (bool applies, bool checks) = (parsed.GetValue(_yes), parsed.GetValue(_check));
        if (applies && checks)
            throw new UsageException("--check changes nothing; use either --check or --yes");
        PlanOptions options = new()
        {
            Scope = _scope.Read(parsed),
            Prune = parsed.GetValue(_prune),
            ConvertsTopics = parsed.GetValue(_convert),
            Rotate = parsed.GetValue(_rotate) ?? [],
            Caller = Connection switch
            {
                { Sasl: { Mechanism: not SaslMechanism.OAuthBearer } sasl } => sasl.Username,
                { Sasl: null, Tls: null } => "ANONYMOUS",
                _ => null,
            },
        };

        // A read of standard input cannot be cancelled, so it is abandoned instead.
        SetupFile file = await Task.Run(() => SetupFile.Load(parsed.GetRequiredValue(_file)), token).WaitAsync(token);
        SetupPlan plan = await SetupPlan.CreateAsync(client, file, options, token);
        if (checks && !options.Prune && file.Sections.Values.Any(section => section.Resources.Count > 0)
            && !ResourceKinds.All.SelectMany(plan.Wanted).Any())
        {
            throw new UsageException("--check compared nothing; --prefix and --only select no resource of the file");
        }

        bool isText = parsed.GetValue(_format) == OutputFormat.Text;
        foreach (string line in isText ? PlanOutput.Lines(plan) : [])
            Console.WriteLine(line);

        bool failed = applies && !await plan.ApplyAsync();
        foreach (string line in failed ? PlanOutput.Failures(plan) : [])
            await Console.Error.WriteLineAsync($"broker: {line}");
        if (!isText)
            Json.Print(PlanOutput.ToJson(plan));
        else if (plan.Changes.Length > 0 && !failed)
            Console.WriteLine(applies ? "Applied." : "Nothing was changed. To apply the plan, run with --yes.");
        ExitCode = failed ? 1 : checks && plan.Changes.Length > 0 ? Drifted : 0;
    }
}
