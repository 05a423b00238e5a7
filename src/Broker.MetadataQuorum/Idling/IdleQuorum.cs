using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Lets the brokers' heartbeats replace the quorum's own while it is idle (docs/design/runtime.md). The leader then
/// skips its rounds, and each follower's election timer counts the leader's status instead. Only timing depends on
/// this. Thread-safe; no member blocks.
/// </summary>
/// <param name="resumeRounds">Called when the leader stops skipping its rounds.</param>
internal sealed class IdleQuorum(Voter voter, QuorumOptions options, QuorumEnvironment environment, Action resumeRounds)
{
    private const int MaxWaitMs = 100;

    private readonly Lock _gate = new();
    private readonly IdleDetector _detector = new(options.Self, options.ShortestElectionTimeout, environment.Time);
    private volatile TaskCompletionSource? _ended;
    private volatile bool _skipsRounds;
    private ITimer? _checks;
    private Task _supervising = Task.CompletedTask;

    /// <summary>The leader and term on which this follower last relied.</summary>
    private (BrokerId Leader, long Term) _reliedOn;

    private enum Step
    {
        None,
        Rely,
        Resume,
        Wait,
        Campaign,
    }

    /// <summary>Completes when the quorum is no longer idle; null if it is not idle now.</summary>
    public Task? Ended => _ended?.Task;

    public bool SkipsRounds => _skipsRounds;

    private ElectionTimer Timer => voter.Timer;

    public void Start()
    {
        TimeSpan interval = options.ShortestElectionTimeout / 3;
        lock (_gate)
            _checks = environment.StartOnNetwork(() => environment.Ticks.CreateTimer(Check, null, interval, interval));
    }

    /// <summary>The task completes once DotNext has stopped.</summary>
    public Task StopAsync()
    {
        lock (_gate)
        {
            _checks?.Dispose();
            _checks = null;
            return _supervising;
        }
    }

    /// <summary>The status for this broker's next heartbeat.</summary>
    public VoterBeat? Report()
    {
        lock (_gate)
        {
            if (_checks is null)
                return null;

            VoterPosition? position = voter.Position;
            Update(position);
            bool isQuiet = _detector.IsIdle && (voter.Leads || Timer.IsRelying);
            VoterBeat? beat = position is { } own ? new(own, isQuiet) : null;
            _detector.Record(options.Self, beat);
            return beat;
        }
    }

    public void Received(BrokerId peer, VoterBeat? beat)
    {
        lock (_gate)
        {
            _detector.Record(peer, beat);
            if (_skipsRounds && beat is not { IsQuiet: true } && _checks is not null)
                Update(voter.Position);
            if (beat is { IsQuiet: true, Position.Term: var term } && (peer, term) == _reliedOn
                && !voter.Gate.IsSuspended)
            {
                Timer.Refresh();
            }
        }
    }

    private void Check(object? state)
    {
        lock (_gate)
        {
            if (_checks is null)
                return;

            Update(voter.Position);
            if (_supervising.IsCompleted && NextStep() != Step.None)
                _supervising = SuperviseAsync();
        }
    }

    private void Update(VoterPosition? position)
    {
        _detector.Update(position, voter.Roll.Voters);
        bool skipped = _skipsRounds;
        _skipsRounds = _detector.AreOthersQuiet && voter.Leads;
        if (skipped && !_skipsRounds)
            resumeRounds();

        if (_detector.IsIdle)
            _ended ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        else
            Interlocked.Exchange(ref _ended, null)?.SetResult();
    }

    private Step NextStep()
    {
        (BrokerId Leader, long Term) current = (voter.LeaderElsewhere(), voter.Term);
        bool isLeaderQuiet = _detector.LastOf(current.Leader) is { IsQuiet: true } beat
            && beat.Position.Term == current.Term;
        if (!Timer.IsSuspended)
        {
            // A leader that was forgotten has resigned or died, and a restart would cancel the election.
            _reliedOn = current;
            return isLeaderQuiet && _detector.IsIdle && Timer.SinceLeaderHeard < Timer.Timeout ? Step.Rely : Step.None;
        }

        // A restart of DotNext's timer would lose the silence so far, so it waits for one of DotNext's heartbeats.
        return current != _reliedOn || (!(isLeaderQuiet && Timer.IsRelying) && Timer.HasHeardEngine) ? Step.Resume
            : Timer.Silence >= Timer.Timeout ? Step.Campaign
            : Timer.Silence > _detector.MaxGap ? Step.Wait
            : Step.None;
    }

    private async Task SuperviseAsync()
    {
        try
        {
            await PoolThread.EnterAsync();
            Step step;
            while ((step = TakeStep()) == Step.Wait)
            {
                // Exact, because each voter's timeout is a different one, so that they do not split the vote.
                double left = (Timer.Timeout - Timer.Silence).TotalMilliseconds;
                await Task.Delay(TimeSpan.FromMilliseconds(Math.Clamp(left, 1, MaxWaitMs)), environment.Time);
            }

            await (step switch
            {
                Step.Rely => Timer.SuspendAsync(),
                Step.Resume => Timer.RestartAsync(CancellationToken.None),
                Step.Campaign => Timer.ExpireAsync(),
                _ => Task.CompletedTask,
            });
        }
        catch (Exception failure)
        {
            environment.Fail(failure);
        }
    }

    private Step TakeStep()
    {
        lock (_gate)
            return _checks is null ? Step.None : NextStep();
    }
}
