using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Security;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

/// <summary>
/// Reports the state budgets to operators, and full ones to the other brokers: a follower cannot refuse entries, so its
/// leaders must. Nothing is sent while no budget is full.
/// </summary>
internal sealed partial class BudgetMonitor : IDisposable
{
    public static readonly PeerCall<BudgetReport[], NoBody> OwnersCall = new(
        PeerMethods.BudgetOwners, new(reports => BudgetReport.Encode(reports), BudgetReport.Decode), PeerCodec.Empty);

    /// <summary>Also between urgent reports, because each one reads all owners of the full budgets.</summary>
    public static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportLifetime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    /// <summary>Keeps reports in order. Taken before <see cref="_gate"/>, and never by a request.</summary>
    private readonly Lock _refreshing = new();

    private readonly Lock _gate = new();
    private readonly SortedDictionary<BrokerId, (BudgetReport[] Budgets, long At)> _reports = [];
    private readonly Dictionary<(StateBudget Budget, bool IsRefusal), long> _loggedAt = [];
    private readonly StateBudgets _budgets;
    private readonly MetadataBudget _metadata;
    private readonly IClusterView _cluster;
    private readonly PeerMesh _mesh;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ITimer _timer;
    private long[] _sentSteps;
    private ClusterImage? _measured;
    private long _refreshedAt;
    private bool _hasReportedFull;
    private bool _isArmed;
    private bool _isDisposed;

    public BudgetMonitor(StateBudgets budgets, IClusterView cluster, PeerMesh mesh, TimeProvider time, ILogger logger)
    {
        (_budgets, _cluster, _mesh, _time, _logger) = (budgets, cluster, mesh, time, logger);
        _metadata = new(budgets);
        _sentSteps = new long[budgets.All.Count];
        _timer = time.CreateTimer(_ => Refresh(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        foreach ((int index, StateBudget budget) in budgets.All.Index())
        {
            // Leaders admit against the last report, and a flood can use the whole reserve within one interval.
            budget.Filled += () => Arm(isUrgent: budget.Step > _sentSteps[index]);
            budget.Refused += message => LogRefusal(budget, message);
        }

        mesh.Serve(OwnersCall, Receive);
        Refresh();
    }

    public void Register(BrokerMeter meter, HealthConditions health)
    {
        meter.Gauges(
            "broker.state.used", "By", "Estimated memory of the state that clients create, by budget.",
            () => meter.By("budget", _budgets.All.Select(budget => (budget.Name, budget.Used))));
        meter.Gauges(
            "broker.state.limit", "By", "Size of each state budget.",
            () => meter.By("budget", _budgets.All.Select(budget => (budget.Name, budget.Limit))));
        meter.Counters(
            "broker.state.refusals", null, "Operations refused because a state budget was full.",
            () => meter.By("budget", _budgets.All.Select(budget => (budget.Name, budget.Refusals))));
        foreach (StateBudget budget in _budgets.All)
            health.Add("budget_nearly_used", Severity.Note, () => Check(budget), (_, _) => OwnersOf(budget));
    }

    /// <summary>Measuring changed ACLs reads all of them, so a burst of changes is measured once.</summary>
    public void MetadataChanged() => Arm();

    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        _timer.Dispose();
    }

    /// <summary>The other budgets have owners of several types, to which no one ACL applies.</summary>
    private static IEnumerable<Affected> OwnersOf(StateBudget budget)
    {
        string? type = budget.Name switch
        {
            "groups" or "members" or "share_partitions" => Affected.Group,
            "transactional_ids" => Affected.TransactionalId,
            "producers" or "aborted_transactions" or "share_state" => Affected.Topic,
            _ => null,
        };
        return type is null ? [] : budget.Largest(HealthCondition.MaxNamed)
            .Select(owner => new Affected(type, owner.Key, Note: $"{owner.Value} bytes"));
    }

    private string? Check(StateBudget budget)
    {
        if (!budget.IsNearlyFull)
            return null;

        if (IsLogDue(budget, isRefusal: false))
        {
            foreach ((string owner, long bytes) in budget.Largest(1))
                LogLargestOwner(_logger, budget.Name, AuditLog.Escape(owner), bytes);
        }

        return $"The {budget.Name} budget, or one partition's part of it, is over 80% used ({budget.Used} of "
            + $"{budget.Limit} bytes). A full budget refuses new entries of its largest owners, which the broker's "
            + $"log names. {budget.Remedy}";
    }

    private NoBody Receive(BrokerId peer, BudgetReport[] budgets)
    {
        lock (_gate)
        {
            _reports[peer] = (budgets, _time.GetTimestamp());
            ApplyReports();
        }

        return default;
    }

    private void Arm(bool isUrgent = false)
    {
        lock (_gate)
        {
            TimeSpan delay = isUrgent ? MinInterval - _time.GetElapsedTime(_refreshedAt) : Interval;
            if (!_isDisposed && (isUrgent || !_isArmed))
                _timer.Change(delay > TimeSpan.Zero ? delay : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            _isArmed = true;
        }
    }

    private void Refresh()
    {
        using Lock.Scope refreshing = _refreshing.EnterScope();
        ClusterImage image;
        lock (_gate)
        {
            (_isArmed, _refreshedAt, image) = (false, _time.GetTimestamp(), _cluster.Image);
            if (!ReferenceEquals(image, _measured))
                _metadata.Measure(_measured = image, _cluster.Self);
            ApplyReports();
            _sentSteps = [.. _budgets.All.Select(budget => budget.Step)];
        }

        if (!_hasReportedFull && _sentSteps.All(step => step == 0))
            return;
        Arm();
        BudgetReport[] reports = [.. _budgets.All.Select(budget => budget.Report())];
        _hasReportedFull = reports.Any(report => report.Level > BudgetLevel.Available);
        foreach (BrokerId peer in image.Brokers.Keys)
        {
            if (peer != _cluster.Self)
                _ = SendAsync(peer, reports);
        }
    }

    private async Task SendAsync(BrokerId peer, BudgetReport[] reports) =>
        await _mesh.SendAsync(peer, OwnersCall, reports, Interval, CancellationToken.None);

    private void ApplyReports()
    {
        foreach ((BrokerId peer, (_, long at)) in _reports.ToArray())
        {
            if (_time.GetElapsedTime(at) > ReportLifetime)
                _reports.Remove(peer);
        }

        foreach ((int index, StateBudget budget) in _budgets.All.Index())
            budget.SetPeers(_reports.Values.SelectMany(report => report.Budgets.Skip(index).Take(1)));

        if (_reports.Count > 0)
            Arm();
    }

    private bool IsLogDue(StateBudget budget, bool isRefusal)
    {
        lock (_gate)
        {
            if (_loggedAt.TryGetValue((budget, isRefusal), out long at) && _time.GetElapsedTime(at) < LogInterval)
                return false;
            _loggedAt[(budget, isRefusal)] = _time.GetTimestamp();
            return true;
        }
    }

    private void LogRefusal(StateBudget budget, string message)
    {
        if (IsLogDue(budget, isRefusal: true))
            LogRefused(_logger, message);
    }

    [LoggerMessage(2390, LogLevel.Warning, "Refusing requests with POLICY_VIOLATION. {Reason}")]
    private static partial void LogRefused(ILogger logger, string reason);

    [LoggerMessage(
        2391, LogLevel.Warning, "The {Budget} budget is nearly used. Its largest owner is '{Owner}' ({Bytes} bytes).")]
    private static partial void LogLargestOwner(ILogger logger, string budget, string owner, long bytes);
}
