using System.Collections.Immutable;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Surveys the voters every second unless the quorum is idle, and acts on what DotNext cannot see: a newer voter set, a
/// higher term, a full disk, and links that work in one direction only. It also explains a missing leader.
/// </summary>
internal sealed class VoterMonitor(
    QuorumOptions options,
    QuorumEnvironment environment,
    ImageFeed feed,
    LocalVoter seat,
    VoterSurvey survey,
    VoterSuspension suspension)
{
    /// <summary>Longer than an election, or than the reconnection after a restart.</summary>
    private const int SurveysToConfirm = 3;

    /// <summary>An observer that knows the leader needs only the voter set, which changes rarely.</summary>
    private const int TicksPerObserverSurvey = 3;

    private volatile SortedDictionary<BrokerId, MemberReport>? _reports;
    private Task? _surveyedUntil;
    private long _ticks;
    private int _ineligibleSurveys;
    private int _leaderlessSurveys;
    private string? _logged;

    /// <summary>Why no leader is known; null if one is, or if the cause is not known yet. Any thread.</summary>
    public string? Obstacle => feed.Leadership.Leader == BrokerId.None ? FindObstacle() : null;

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                await SurveyAsync(stopping);
                LogObstacle();
                await Task.Delay(10 * options.RetryDelay, environment.Ticks, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Stopped.
        }
        catch (Exception failure)
        {
            environment.Fail(failure);
        }
    }

    private async Task SurveyAsync(CancellationToken stopping)
    {
        if (!seat.HasVote && feed.Leadership.Leader != BrokerId.None && ++_ticks % TicksPerObserverSurvey != 0)
        {
            _reports = null;
            return;
        }

        // The heartbeats of an idle quorum show that no report has changed.
        Task? idle = seat.Voter?.Idle.Ended;
        if (idle is null || idle != _surveyedUntil || _reports is not { } reports)
            reports = await survey.AskAsync(seat.Roll.Voters.Remove(options.Self), options.RequestTimeout, stopping);
        (_reports, _surveyedUntil) = (reports, reports.Count + 1 == seat.Roll.Voters.Count ? idle : null);
        foreach (MemberReport report in reports.Values)
            seat.Learn(report.Roll);
        if (seat.IsActive && seat.Voter is { } voter)
            await SteerAsync(voter, reports, stopping);
    }

    private async Task SteerAsync(
        Voter voter, SortedDictionary<BrokerId, MemberReport> reports, CancellationToken stopping)
    {
        if (voter.IsDiskFull)
            suspension.Review();

        _ineligibleSurveys = IsEligible(voter, reports) ? 0 : _ineligibleSurveys + 1;
        bool isEligible = _ineligibleSurveys < SurveysToConfirm;
        try
        {
            if (!isEligible && feed.Leadership.Leader == options.Self)
            {
                environment.Log.ResignsUnreachable();
                await voter.ResignAsync(seat.EarlyElection, stopping);
            }

            await voter.MaintainAsync(isEligible, stopping);
            foreach ((BrokerId other, MemberReport report) in reports)
            {
                if (report.Votes && report.Term > voter.Term + 1 && !seat.HearsLeader)
                    await voter.AdoptTermAsync(other, report.Term, stopping);
            }
        }
        catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException)
        {
            // The voter was removed meanwhile, or the broker is stopping.
        }
    }

    // DotNext can lead over connections that it opened itself, but other brokers must be able to call the leader.
    private bool IsEligible(Voter voter, SortedDictionary<BrokerId, MemberReport> reports)
    {
        VoterList roll = voter.Roll;
        int linked = voter.Links.Reached.Intersect(roll.Voters)
            .Count(other => reports.GetValueOrDefault(other)?.Reaches(options.Self) != false);
        return 1 + linked > roll.Voters.Count / 2 || !HealthyMajority.IsAmong(reports, roll);
    }

    private string? FindObstacle()
    {
        SortedDictionary<BrokerId, MemberReport>? reports = _reports;
        Voter? voter = seat.IsActive ? seat.Voter : null;
        if (voter is { IsDiskFull: true })
            return "no disk space for the metadata log";
        if (reports is null)
            return null;

        if (reports.FirstOrDefault(each => each.Value.Leadership.Leader == each.Key) is { Value: not null } leader)
            return $"broker {leader.Key} leads the metadata quorum, but its metadata does not arrive here";

        ImmutableSortedSet<BrokerId> voters = seat.Roll.Voters;
        ImmutableSortedSet<BrokerId> available = voter?.Links.Reached.Add(options.Self)
            ?? [.. reports.Where(each => each.Value.Votes).Select(each => each.Key)];
        BrokerId[] missing = [.. voters.Except(available)];
        if (voters.Count - missing.Length > voters.Count / 2)
            return "a majority of the metadata voters is reachable, but has not elected a leader yet";

        IEnumerable<string> causes = missing.GroupBy(other => CauseOf(other, reports)).Select(
            group => $"{(group.Count() == 1 ? "broker" : "brokers")} {string.Join(", ", group)} {group.Key}");
        return $"{string.Join("; ", causes)}: waiting for a majority of the metadata voters";
    }

    private string CauseOf(BrokerId voter, SortedDictionary<BrokerId, MemberReport> reports)
    {
        MemberReport? report = reports.GetValueOrDefault(voter);
        bool isSelf = voter == options.Self;
        return report is null && !isSelf ? "cannot be reached"
            : !(report?.Votes ?? seat.HasVote) ? "must rejoin the quorum"
            : isSelf || report!.IsImpaired ? "cannot write the metadata log"
            : "can be called, but not connected to directly";
    }

    private void LogObstacle()
    {
        string? obstacle = Obstacle;
        _leaderlessSurveys = obstacle is null ? 0 : _leaderlessSurveys + 1;
        if (_leaderlessSurveys < SurveysToConfirm)
        {
            _logged = null;
        }
        else if (obstacle != _logged)
        {
            _logged = obstacle;
            environment.Log.NoLeader(obstacle!, string.Concat(seat.Roll.Voters.Select(
                voter => seat.Voter?.Links.FailureOf(voter) is { } failure ? $". Broker {voter}: {failure}" : "")));
        }
    }
}
