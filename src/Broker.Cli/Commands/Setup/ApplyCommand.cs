using System.CommandLine;
using Broker.Client;
using Broker.Client.Security;
using Broker.Model;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;

namespace Broker.Cli.Commands.Setup;

/// <summary><c>broker apply FILE</c></summary>
internal sealed class ApplyCommand : ClientCommand
{
    private const int Drifted = 3;

    private readonly Argument<string> _file = new("file")
    {
        Description = "A YAML or JSON setup file, a saved plan, or RabbitMQ's definitions.json; - for standard input",
    };

    private readonly ScopeOptions _scope = new();
    private readonly Option<bool> _yes = new("--yes") { Description = "Make the changes; otherwise only print them" };
    private readonly Option<bool> _check = new("--check")
    {
        Description = $"Change nothing, and exit with {Drifted} if the cluster differs from the file",
    };

    private readonly Option<bool> _prune = new("--prune")
    {
        Description = "Also delete the resources that the file's sections do not list; each loss must be accepted",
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

    private readonly Option<bool> _noLoss = LossConsent.NoLossOption();
    private readonly Option<string?> _save = new("--save-plan")
    {
        Description = "Write the plan to a file, which accepts its losses, and applies only while the cluster matches",
        HelpName = "file",
    };

    public ApplyCommand()
        : base("apply", "Make the cluster match a setup file, such as one from `broker export`; safe to repeat")
    {
        Arguments.Add(_file);
        Options.AddAll([_yes, DryRun.Option(), _check, .. PlanningOptions, _noLoss, LossConsent.AcceptOption()]);
        Options.AddAll(_save, CommonOptions.Format());
    }

    /// <summary>Those that a saved plan already has.</summary>
    private Option[] PlanningOptions => [_prune, .. _scope.All, _rotate, _convert];

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        // Built beforehand, because the failed allocation may not be the last.
        string shortage = HeapCheck.OfProcess().Explain(SetupFile.NameOf(parsed.GetRequiredValue(_file)));
        bool hasBegun = false;
        try
        {
            await ApplyAsync(client, parsed, () => hasBegun = true, token);
        }
        catch (OutOfMemoryException)
        {
            throw hasBegun
                ? new IOException($"{shortage}. Some changes may have been made; the next run makes the others.")
                : new UsageException(shortage, Problems.NothingChanged);
        }
    }

    /// <param name="begin">Called before the first change is made.</param>
    private async Task ApplyAsync(BrokerClient client, ParseResult parsed, Action begin, CancellationToken token)
    {
        (bool applies, bool checks) = (parsed.IsConfirmed(_yes), parsed.GetValue(_check));
        if (applies && checks)
            throw new UsageException("--check changes nothing; use either --check or --yes");
        if (parsed.GetValue(_save) is "" or ['-', ..])
            throw new UsageException("--save-plan needs the name of the file to write");
        if (parsed.IsDryRun() && parsed.GetValue(_save) is not null)
            throw new UsageException("--dry-run writes no file; use either --dry-run or --save-plan");
        if (applies && parsed.GetValue(_save) is not null)
            throw new UsageException("--save-plan changes nothing; review the plan, then apply its file with --yes");
        PlanOptions options = new()
        {
            Scope = _scope.Read(parsed),
            Prune = parsed.GetValue(_prune),
            ConvertsTopics = parsed.GetValue(_convert),
            Rotate = parsed.GetValue(_rotate) ?? [],
            Consent = LossConsent.Of(parsed),
            Progress = Console.Error.WriteLine,
            Caller = Connection switch
            {
                { Sasl: { Mechanism: not SaslMechanism.OAuthBearer } sasl } => sasl.Username,
                { Sasl: null, Tls: null } => "ANONYMOUS",
                _ => null,
            },
        };

        SetupPlan plan = await PlanAsync(client, parsed, options, token);
        if (checks && !plan.Options.Prune && plan.File.Sections.Values.Any(section => section.Resources.Count > 0)
            && !ResourceKinds.All.SelectMany(plan.Wanted).Any())
        {
            throw new UsageException("--check compared nothing; --prefix and --only select no resource of the file");
        }

        parsed.PrintResult(null, [.. PlanOutput.Lines(plan)]);

        string? saved = parsed.GetValue(_save);
        string next = saved is not null ? $"`{Shell.Command($"broker apply {saved} --yes")}`"
            : string.Join(' ', plan.RefusedLosses.Select(LossConsent.OptionFor).Prepend("with --yes"));
        if (applies)
            begin();
        bool failed = applies && !await plan.ApplyAsync();
        HasChangedRules = plan.Changes.Any(change => change.IsApplied && ChangesRules(change, plan.Options));
        foreach (string line in failed ? PlanOutput.Failures(plan) : [])
            await Console.Error.WriteLineAsync($"broker: {line}");
        parsed.PrintResult(
            PlanOutput.ToJson(plan),
            plan.Changes is [] || failed ? null
            : applies ? "Applied."
            : $"Nothing was changed. To apply the plan, run {next}.");
        bool failsPreview = (parsed.GetValue(_noLoss) || plan.File.Rules.FailsPreview) && saved is null && !checks;
        if (parsed.IsDryRun() || (failsPreview && plan.RefusedLosses.Any()))
            plan.RequireApplicable();

        bool differs = (checks && plan.Changes is not []) || ((checks || applies) && plan.Unobserved is not []);
        ExitCode = plan.Revocation.Report(failed ? 1 : differs ? Drifted : 0);
    }

    /// <summary>No broker has older rules for a new topic or queue.</summary>
    private static bool ChangesRules(Change change, PlanOptions options) =>
        change.Kind == ResourceKinds.Topics || change.Kind == ResourceKinds.Queues
            ? change.Action == ChangeAction.Update || options.ConvertsTopics
            : change.Kind.Configs is not null || change.Kind == ResourceKinds.Policies
                || change.Kind == ResourceKinds.Protections;

    private async Task<SetupPlan> PlanAsync(
        BrokerClient client, ParseResult parsed, PlanOptions options, CancellationToken token)
    {
        // A read of standard input cannot be cancelled, so it is abandoned instead.
        string path = parsed.GetRequiredValue(_file), name = SetupFile.NameOf(path);
        string text = await Task.Run(() => SetupInput.ReadText(path), token).WaitAsync(token);
        if (SavedPlan.Parse(name, text) is { } saved)
        {
            if (PlanningOptions.Append(_save).FirstOrDefault(IsGiven) is { } extra)
                throw new UsageException($"{name} is a saved plan, which has its own options; remove {extra.Name}");
            SetupPlan again = await SetupPlan.CreateAsync(
                client, SetupFile.Parse(saved.Source, saved.Text), saved.Options.ApplyTo(options), token);
            await saved.RequireMatchAsync(again, name);
            return again;
        }

        SetupPlan plan = await SetupPlan.CreateAsync(client, SetupFile.Parse(name, text), options, token);
        if (parsed.GetValue(_save) is { } target)
            await SavedPlan.SaveAsync(plan, text, target);
        return plan;

        bool IsGiven(Option option) => parsed.GetResult(option) is { Implicit: false };
    }
}
