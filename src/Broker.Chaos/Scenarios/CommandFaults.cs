using Broker.Chaos.Clusters;
using Broker.Chaos.Deployments;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Scenarios;

/// <summary>Injects the faults that a scenario defines. After an inject command, its heal always runs.</summary>
internal sealed class CommandFaults(
    DeployedCluster cluster, RunMonitor monitor, Progress progress, string folder, int seed)
{
    /// <summary>How long an inject command may still run after the run is interrupted.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(5);

    private readonly Random _dice = new(seed);
    private readonly string _log = Path.Combine(folder, ReportFolder.CommandsName);
    private readonly List<string> _failures = [];
    private bool _isRecovering;

    /// <summary>The faults whose inject command was started.</summary>
    public HashSet<string> Attempted { get; } = [];

    public RunCheck Check =>
        new("fault-failed", "A scenario's fault could not be injected or healed", _failures.Count, _failures)
        {
            IsError = true,
        };

    /// <summary>Returns when the fault is healed and the cluster has recovered.</summary>
    /// <returns>False if the scenario must stop, because another fault could take the cluster down.</returns>
    public async Task<bool> InjectAsync(FaultStep step, CancellationToken until)
    {
        if (!await WaitUntilHealthyAsync(until) || await FindTargetsAsync(step, until) is not { } found)
            return false;

        (BrokerDescription[] brokers, string text) = found;
        FaultDefinition fault = step.Commands!;
        BrokerDescription?[] targets = brokers.Length == 0 ? [null] : [.. brokers];
        Record(Functions.Start + step.Name, text);

        // A command without a target may do anything, and the metadata quorum may have only three voters.
        bool keepsMajority = brokers.Length == 1 && cluster.HasSpareReplica;
        if (!keepsMajority)
            Record(Functions.MajorityLost, "");
        Attempted.Add(step.Name);
        _isRecovering = true;
        using CancellationTokenSource healed = new();
        Task<string?[]> watching = Task.WhenAll(brokers.Select(broker => cluster.WatchAsync(broker, healed.Token)));
        bool isCutShort = false;
        try
        {
            bool[] injected = await Task.WhenAll(
                targets.Select(broker => RunAsync(step, "inject", fault.Inject, broker, until)));
            isCutShort = !injected.All(each => each) || !await Deadline.SleepAsync(step.Duration, until);
        }
        finally
        {
            if (fault.Heal is { } heal)
                await Task.WhenAll(targets.Select(each => RunAsync(step, "heal", heal, each, CancellationToken.None)));
            await healed.CancelAsync();
        }

        foreach (string effect in (await watching).OfType<string>())
            Record(Functions.Effect + step.Name, effect);
        bool continues = _failures.Count == 0 && await WaitUntilHealthyAsync(until);
        if (continues && await HasLostRoleAsync(step, brokers, until))
            Record(Functions.Effect + step.Name, $"broker {brokers[0].Id.Value} lost its role");
        Record(Functions.Stop + step.Name, isCutShort ? Functions.CutShort : "");
        if (!keepsMajority && continues)
            Record(Functions.MajorityRestored, "");
        return continues;
    }

    /// <summary>Waits for the cluster to recover from a fault that the end of the run cut short.</summary>
    public Task FinishAsync(CancellationToken token) =>
        _isRecovering && _failures.Count == 0 ? WaitUntilHealthyAsync(token) : Task.CompletedTask;

    private void Record(string function, string text) =>
        monitor.Record(Operation.Nemesis, OperationType.Info, function, new Told(text));

    /// <summary>These roles do not show in the partitions of the run.</summary>
    private async Task<bool> HasLostRoleAsync(FaultStep step, BrokerDescription[] before, CancellationToken until)
    {
        try
        {
            return step.Aim is Aim.MetadataLeader or Aim.Coordinator
                && (await cluster.FindAsync(step, new Random(seed), until)).Brokers[0].Id != before[0].Id;
        }
        catch (Exception failure)
            when (failure is ClusterException or RequestException or UnreachableException or IOException
                or OperationCanceledException)
        {
            return false;
        }
    }

    private async Task<bool> WaitUntilHealthyAsync(CancellationToken until)
    {
        try
        {
            string? missing = await cluster.FindMissingAsync(until);
            _isRecovering = false;
            if (missing is null)
                return true;
            progress.Say($"the cluster has not recovered, so the remaining steps are skipped; missing: {missing}");
            monitor.ReportUnhealed(missing);
        }
        catch (OperationCanceledException) when (until.IsCancellationRequested)
        {
            // The time is over, or the run was interrupted.
        }

        return false;
    }

    private async Task<(BrokerDescription[], string)?> FindTargetsAsync(FaultStep step, CancellationToken until)
    {
        try
        {
            (BrokerDescription[] Brokers, string) targets = await cluster.FindAsync(step, _dice, until);
            if (Array.Find(targets.Brokers, broker => !Shell.IsPlainHost(broker.Address.Host)) is not { } odd)
                return targets;
            Fail($"{step.Name} was not injected: broker {odd.Id.Value} advertises an invalid host name");
        }
        catch (Exception failure)
            when (failure is ClusterException or RequestException or UnreachableException or IOException)
        {
            Fail($"{step.Name} was not injected: {failure.Message}");
        }
        catch (OperationCanceledException) when (until.IsCancellationRequested)
        {
            // The time is over, or the run was interrupted.
        }

        return null;
    }

    private async Task<bool> RunAsync(
        FaultStep step, string kind, FaultCommand command, BrokerDescription? broker, CancellationToken until)
    {
        string what = $"{kind} of {step.Name}"
            + (broker is null ? "" : $" on broker {broker.Id.Value} ({broker.Address})");
        Dictionary<string, string?> variables = FaultCommand.VariablesFor(step.Name, broker);
        string? log = TryLog($"--- {what}: {command}") ? _log : null;

        // Detached, because it may start a broker that must outlive this process.
        using LaunchedProcess process = new(command.ToArguments(variables), log, variables, isDetached: true);
        using CancellationTokenSource exited = CancellationTokenSource.CreateLinkedTokenSource(until);
        await Task.WhenAny(process.Exited, Deadline.SleepAsync(step.Commands!.Timeout, exited.Token));
        await exited.CancelAsync();
        if (until.IsCancellationRequested)
            await Task.WhenAny(process.Exited, Task.Delay(Grace, CancellationToken.None));

        bool hasExited = !process.IsRunning;
        await process.StopAsync(Grace);
        int code = await process.Exited;
        if (hasExited ? code != 0 : !until.IsCancellationRequested)
        {
            string cause = hasExited ? $"exited with code {code}" : $"timed out after {Text.Of(step.Commands.Timeout)}";
            string remedy = kind == "heal" ? "; the fault may still be active, so heal it yourself" : "";
            Fail($"{what} {cause}{remedy}. {LaunchedProcess.Tail(_log)}");
        }

        return hasExited && code == 0;
    }

    // A full disk must not keep a heal command from running.
    private bool TryLog(string line)
    {
        try
        {
            lock (_failures)
                File.AppendAllText(_log, $"{line}\n");
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void Fail(string text)
    {
        progress.Say(text);
        lock (_failures)
            _failures.Add(text);
    }
}
