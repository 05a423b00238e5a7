using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Chaos.Clusters;
using Broker.Cli.Output;
using Broker.Server.Configuration;
using Broker.Workflows.Deployment;
using Broker.Workflows.Deployment.Installing;

namespace Broker.Cli.Commands.Deploy;

/// <summary><c>broker deploy install</c></summary>
internal sealed class InstallCommand : Command
{
    private readonly Argument<string> _bundle = new("bundle")
    {
        Description = "This host's directory from 'broker deploy prepare'",
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Check, and print the steps only" };

    private readonly Option<bool> _noWait = new("--no-wait")
    {
        Description = "Exit once the broker runs, without waiting for the other hosts",
    };

    private readonly Option<bool> _noStart = new("--no-start")
    {
        Description = "Install the files only, as for a restore or a host without systemd",
    };

    private readonly Option<string?> _timeout = new("--timeout")
    {
        Description = "How long to wait for the broker, which keeps running afterwards",
        DefaultValueFactory = _ => "10m",
    };

    private readonly Option<bool> _skipHostCheck = new("--skip-host-check")
    {
        Description = "Install even if the bundle's host name does not lead to this machine, as behind NAT",
    };

    private readonly Option<bool> _useData = new("--use-existing-data")
    {
        Description = "Confirm that the data on a host without an installed bundle is this broker's",
    };

    public InstallCommand()
        : base("install", "Install a host's bundle, start its broker under systemd, and wait until it is ready")
    {
        Arguments.Add(_bundle);
        Options.AddAll(_dryRun, _noWait, _noStart, _timeout, _skipHostCheck, _useData, CommonOptions.Format());
        SetAction(RunAsync);
    }

    private static void PrintNextSteps(TextWriter output, BrokerOptions options, string bundle)
    {
        const string Config = $"{Bundle.Target}/{Bundle.Config}";
        string console = $"https://{options.HttpBind!.Value with { Host = options.PeerAdvertised.Host }}/";
        output.WriteLine();
        output.WriteLine("Next, on the machine that prepared the cluster, with its profile in BROKER_PROFILE:");
        output.WriteLine("  broker cluster health                      # checks all brokers and their links");
        output.WriteLine("  broker deploy status DIRECTORY             # lists what is left to do on any host");
        output.WriteLine("  broker user set alice                      # a login; 'broker acl add' grants it access");
        output.WriteLine("  broker protection add orders. --prefixed   # no command can discard these topics' data");
        output.WriteLine(options.Given.GetValueOrDefault("remote.storage.url") is { Length: > 0 } store
            ? $"Check on this host that backups arrive in {store}: sudo broker backup verify --config {Config}"
            : "The cluster has no backup. Run 'broker deploy prepare' with --remote-storage URL, install the bundles "
                + "again, and run 'broker deploy restart'.");
        if (options.ServesHttpApi)
            output.WriteLine($"The console is at {console}. Sign in as admin, with the content of {Bundle.Password}.");
        output.WriteLine($"Delete {bundle} on this host: it has a copy of the broker's key and that password.");
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken token)
    {
        string bundle = parsed.GetRequiredValue(_bundle);
        (bool isDryRun, bool starts) = (parsed.GetValue(_dryRun), !parsed.GetValue(_noStart));
        TimeSpan timeout = parsed.GetDuration(_timeout)!.Value;
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
            throw new UsageException("run this command on the broker's Linux host as root, for example with sudo");
        if (starts && !UnitState.HasSystemd)
        {
            throw new UsageException("this host does not run systemd. Add --no-start, and have its supervisor run "
                + $"'broker serve --config {Bundle.Target}/{Bundle.Config}' as the user broker.");
        }

        InstallPlan plan = new(bundle, parsed.GetValue(_useData));
        TextWriter output = parsed.GetFormat().ProgressWriter();

        // After su without a login, the PATH lacks the administrator's programs.
        SystemPrograms programs =
            new((program, arguments) => Tool.TryAsync("env", [$"PATH={Tool.SystemPath}", program, .. arguments]));
        InstallResult result = await new Installation(plan, programs, output.WriteLine, Console.Error.WriteLine)
        {
            IsDryRun = isDryRun,
            ChecksHost = !parsed.GetValue(_skipHostCheck),
            Starts = starts,
            Waits = !parsed.GetValue(_noWait),
            Timeout = timeout,
        }.RunAsync(token);
        if (result.State == StartState.Exited)
            return 1;
        if (result.State == StartState.Ready)
            PrintNextSteps(output, plan.Options, bundle);
        parsed.PrintResult(new JsonObject
        {
            ["broker"] = plan.Options.Id.Value,
            ["dryRun"] = isDryRun,
            ["steps"] = result.Steps.ToJson(),
            ["needsRestart"] = result.NeedsRestart,
            ["state"] = result.State == StartState.NotWatched ? null : $"{result.State}".ToLowerInvariant(),
        });
        return 0;
    }
}
