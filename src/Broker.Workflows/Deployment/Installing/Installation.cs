using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Broker.Protocol.Security;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Node;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>How far an installation has followed its broker.</summary>
internal enum StartState
{
    NotWatched,
    Exited,
    Running,
    Ready,
}

internal sealed record InstallResult(IReadOnlyList<string> Steps, bool NeedsRestart, StartState State);

/// <summary>
/// The workflow of <c>deploy install</c>. It never restarts a broker, which needs a check of the cluster.
/// </summary>
internal sealed class Installation(
    InstallPlan plan, SystemPrograms programs, Action<string> progress, Action<string> warn)
{
    public bool IsDryRun { get; init; }

    public bool ChecksHost { get; init; }

    /// <summary>Whether it enables and starts the unit.</summary>
    public bool Starts { get; init; }

    /// <summary>Whether it waits until the broker is ready and has its links, and not only until it runs.</summary>
    public bool Waits { get; init; }

    public TimeSpan Timeout { get; init; }

    public async Task<InstallResult> RunAsync(CancellationToken token)
    {
        if (ChecksHost)
            await HostCheck.VerifyAsync(plan.Options.PeerAdvertised.Host, token);
        Verify();
        foreach (string warning in await SplitCheck.VerifyAsync(plan, token))
            warn($"warning: {warning}");

        Installer installer = new(plan, IsDryRun, programs, progress, warn);
        await installer.RunAsync();
        UnitState? unit = UnitState.HasSystemd ? await UnitState.ReadAsync(programs) : null;
        if (unit is not null && !IsDryRun)
            await programs.RunAsync("systemctl", "daemon-reload");
        if (Starts && !unit!.IsEnabled)
            await installer.StepAsync("enable the unit", () => programs.RunAsync("systemctl", "enable", "broker"));

        // Unlike start, restart does not wait for the delay after a failure.
        if (Starts && !unit!.IsRunning)
        {
            await installer.StepAsync(
                "start the broker", () => programs.RunAsync("systemctl", "restart", "--no-block", "broker"));
        }

        // The running process may have other ports than the new settings, so it is not watched.
        bool needsRestart = unit is { IsRunning: true } && (installer.NeedsRestart || unit.IsOutdated);
        if (needsRestart && !IsDryRun)
            unit!.MarkOutdated();
        if (needsRestart)
        {
            progress("The running broker uses the installed files after a restart. Use 'broker deploy restart', or "
                + "'systemctl restart broker' if it has not joined the cluster yet.");
        }

        bool watches = Starts && !IsDryRun && !needsRestart;
        return new(installer.Steps, needsRestart, watches ? await WatchAsync(token) : StartState.NotWatched);
    }

    /// <summary>Fails for what <c>broker config check</c> would find after the installation.</summary>
    private void Verify()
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

    private async Task<StartState> WatchAsync(CancellationToken token)
    {
        using HostProbe probe = new(plan.Keystore, plan.Truststore);
        StartWatch watch = new(plan.Options, probe, programs);
        bool isDone = await Waiting.UntilAsync(
            () => Waits ? watch.CheckReadyAsync(token) : watch.CheckStartedAsync(token), Timeout, progress,
            TimeProvider.System, token);
        if (watch.HasExited)
        {
            warn("broker: the broker has exited. Correct the cause, and run this command again:");
            foreach (string line in await UnitState.ReadLogAsync(programs))
                warn($"  {line}");
            return StartState.Exited;
        }

        if (!isDone)
        {
            throw new IOException("the broker is not ready in time, or lacks a link, and keeps trying. Remove the "
                + "obstacles above, and run this command again. 'journalctl -u broker' shows its log.");
        }

        progress($"Broker {plan.Options.Id} is {(Waits ? "ready" : "running, and may not be ready yet")}.");
        foreach (string problem in Waits ? await watch.CheckVotersAsync(token) : [])
            warn($"warning: {problem}");
        return Waits ? StartState.Ready : StartState.Running;
    }
}
