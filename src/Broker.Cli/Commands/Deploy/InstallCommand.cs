using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Broker.Cli.Deployment;
using Broker.Cli.Deployment.Installing;
using Broker.Cli.Output;
using Broker.Protocol.Security;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Cli.Commands.Deploy;

/// <summary><c>broker deploy install</c>. It never restarts a broker, which needs a check of the cluster.</summary>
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

    private readonly Option<OutputFormat> _format = CommonOptions.Format();

    public InstallCommand()
        : base("install", "Install a host's bundle, start its broker under systemd, and wait until it is ready")
    {
        Arguments.Add(_bundle);
        Options.AddAll(_dryRun, _noWait, _noStart, _timeout, _skipHostCheck, _useData, _format);
        SetAction(RunAsync);
    }

    /// <summary>Fails for what <c>broker config check</c> would find after the installation.</summary>
    private static void Verify(InstallPlan plan)
    {
        using X509Certificate2 certificate = Bundle.CertificateOf(plan.Keystore);
        if (!Certificates.IsCurrent(certificate, DateTime.UtcNow))
        {
            throw new UsageException($"the {Certificates.DescribeDates(certificate)}, and this host's clock shows "
                + $"{DateTime.UtcNow:u}. Correct the clock, or renew the bundle with 'broker deploy prepare --renew'.");
        }

        using X509Chain chain = new() { ChainPolicy = Certificates.LoadTrust(plan.Truststore, null) };
        var errors = chain.Build(certificate) ? default : SslPolicyErrors.RemoteCertificateChainErrors;
        string host = plan.Options.PeerAdvertised.Host;
        if (!certificate.MatchesHostname(host))
            errors |= SslPolicyErrors.RemoteCertificateNameMismatch;
        if (Certificates.Explain(errors, certificate, chain, host) is { } problem)
            throw new UsageException($"{plan.Keystore}: {problem}. Prepare and copy the bundle again.");

        var environment = BrokerEnvironment.Real(TimeProvider.System, new Random(), NullLoggerFactory.Instance);
        _ = SecurityCheck.Run(plan.Options, environment);
        if (StartupCheck.Run(plan.Options, environment) is { Count: > 0 } problems)
            throw new ConfigurationException(problems);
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
        if (!parsed.GetValue(_skipHostCheck))
            await HostCheck.VerifyAsync(plan.Options.PeerAdvertised.Host, token);
        Verify(plan);
        foreach (string warning in await SplitCheck.VerifyAsync(plan, token))
            Console.Error.WriteLine($"warning: {warning}");

        OutputFormat format = parsed.GetValue(_format);
        TextWriter output = format.ProgressWriter();
        Installer installer = new(plan, isDryRun, output);
        await installer.RunAsync();
        UnitState? unit = UnitState.HasSystemd ? await UnitState.ReadAsync() : null;
        if (unit is not null && !isDryRun)
            await SystemProgram.RunAsync("systemctl", "daemon-reload");
        if (starts && !unit!.IsEnabled)
            await installer.StepAsync("enable the unit", () => SystemProgram.RunAsync("systemctl", "enable", "broker"));

        // Unlike start, restart does not wait for the delay after a failure.
        if (starts && !unit!.IsRunning)
        {
            await installer.StepAsync(
                "start the broker", () => SystemProgram.RunAsync("systemctl", "restart", "--no-block", "broker"));
        }

        // The running process may have other ports than the new settings, so it is not watched.
        bool needsRestart = unit is { IsRunning: true } && (installer.NeedsRestart || unit.IsOutdated);
        if (needsRestart && !isDryRun)
            unit!.MarkOutdated();
        (bool watches, bool waits) = (starts && !isDryRun && !needsRestart, !parsed.GetValue(_noWait));
        if (needsRestart)
        {
            output.WriteLine("The running broker uses the installed files after a restart. Use "
                + "'broker deploy restart', or 'systemctl restart broker' if it has not joined the cluster yet.");
        }

        if (watches && !await WatchAsync(plan, bundle, waits, timeout, output, token))
            return 1;
        if (format == OutputFormat.Json)
        {
            Json.Print(new JsonObject
            {
                ["broker"] = plan.Options.Id.Value,
                ["dryRun"] = isDryRun,
                ["steps"] = installer.Steps.ToJson(),
                ["needsRestart"] = needsRestart,
                ["state"] = !watches ? null : waits ? "ready" : "running",
            });
        }

        return 0;
    }

    /// <summary>Returns false if the broker has exited.</summary>
    private static async Task<bool> WatchAsync(
        InstallPlan plan, string bundle, bool waits, TimeSpan timeout, TextWriter output, CancellationToken token)
    {
        using Deployment.Installing.HostProbe probe = new(plan.Keystore, plan.Truststore);
        StartWatch watch = new(plan.Options, probe);
        bool isDone = await Waiting.UntilAsync(
            () => waits ? watch.CheckReadyAsync(token) : watch.CheckStartedAsync(token), timeout, output, token);
        if (watch.HasExited)
        {
            Console.Error.WriteLine("broker: the broker has exited. Correct the cause, and run this command again:");
            foreach (string line in await UnitState.ReadLogAsync())
                Console.Error.WriteLine($"  {line}");
            return false;
        }

        if (!isDone)
        {
            throw new IOException("the broker is not ready in time, or lacks a link, and keeps trying. Remove the "
                + "obstacles above, and run this command again. 'journalctl -u broker' shows its log.");
        }

        output.WriteLine($"Broker {plan.Options.Id} is {(waits ? "ready" : "running, and may not be ready yet")}.");
        if (!waits)
            return true;

        foreach (string problem in await watch.CheckVotersAsync(token))
            Console.Error.WriteLine($"warning: {problem}");
        PrintNextSteps(output, plan.Options, bundle);
        return true;
    }
}
