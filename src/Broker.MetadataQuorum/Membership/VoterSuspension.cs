using System.Collections.Immutable;
using System.Threading.Channels;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Suspends this broker's vote while it is slow or its disk is hung or full, and the other voters form a healthy
/// majority. The broker follows the log in memory meanwhile, like an observer. Followers are suspended too: their image
/// would go stale, and elections would wait for their votes.
/// </summary>
internal sealed class VoterSuspension(
    QuorumOptions options, QuorumEnvironment environment, LocalVoter seat, VoterSurvey survey)
{
    /// <summary>One late response must not bring a hung voter back.</summary>
    private const int FailedSurveysToResume = 3;

    private readonly Channel<bool> _reviews = Channel.CreateBounded<bool>(1);
    private volatile IReadOnlySet<BrokerId> _avoided = ImmutableHashSet<BrokerId>.Empty;

    public bool IsImpaired => IsAvoided || seat.Voter is { IsDiskFull: true };

    private bool IsAvoided => _avoided.Contains(options.Self);

    public void Avoid(IReadOnlySet<BrokerId> brokers)
    {
        _avoided = brokers;
        Review();
    }

    public void Review() => _reviews.Writer.TryWrite(true);

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                await _reviews.Reader.ReadAsync(stopping);
                for (int failed = 0; IsAvoided || IsDiskStillFull();)
                {
                    failed = await HaveOthersMajorityAsync(stopping) ? 0 : failed + 1;
                    if (failed == 0)
                        await SuspendAsync();
                    else if (failed >= FailedSurveysToResume)
                        Resume();
                    await Task.Delay(options.ShortestElectionTimeout, environment.Time, stopping);
                }

                Resume();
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

    private async Task<bool> HaveOthersMajorityAsync(CancellationToken stopping)
    {
        if (!seat.HasVote)
            return false;
        VoterList roll = seat.Roll;
        SortedDictionary<BrokerId, MemberReport> reports =
            await survey.AskAsync(roll.Voters.Except(_avoided).Remove(options.Self), options.RequestTimeout, stopping);
        return HealthyMajority.IsAmong(reports, roll);
    }

    private Task SuspendAsync()
    {
        if (seat.Voter?.Gate is not { IsSuspended: false } gate)
            return Task.CompletedTask;
        environment.Log.Suspended(IsAvoided ? "the broker is slow or its disk is hung" : "its disk is full");
        return gate.SuspendAsync();
    }

    private bool IsDiskStillFull() => seat.Voter is { IsDiskFull: true } voter && !voter.HasFreeDiskSpace();

    private void Resume()
    {
        if (seat.Voter?.Gate is not { IsSuspended: true } gate)
            return;
        environment.Log.Resumed();
        gate.Resume();
    }
}
