using System.Threading.Channels;
using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Suspends this broker's vote while its disk is hung or slow and the healthy voters form a majority. The broker
/// follows the log in memory meanwhile, like an observer. Followers are suspended too: their image would go stale, and
/// elections would wait for their votes.
/// </summary>
internal sealed class VoterSuspension(
    QuorumOptions options, QuorumEnvironment environment, Seat seat, SeatSurvey survey)
{
    /// <summary>One late response must not bring a hung voter back.</summary>
    private const int FailedSurveysToResume = 3;

    private readonly Channel<IReadOnlySet<BrokerId>> _updates = Channel.CreateBounded<IReadOnlySet<BrokerId>>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    public void Avoid(IReadOnlySet<BrokerId> brokers) => _updates.Writer.TryWrite(brokers);

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                IReadOnlySet<BrokerId> avoided = await _updates.Reader.ReadAsync(stopping);
                for (int failed = 0; avoided.Contains(options.Self);)
                {
                    failed = await HaveOthersMajorityAsync(avoided, stopping) ? 0 : failed + 1;
                    if (failed == 0)
                        await SuspendAsync();
                    else if (failed >= FailedSurveysToResume)
                        Resume();
                    await Task.Delay(options.ShortestElectionTimeout, environment.Time, stopping);
                    if (_updates.Reader.TryRead(out IReadOnlySet<BrokerId>? newer))
                        avoided = newer;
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

    private async Task<bool> HaveOthersMajorityAsync(IReadOnlySet<BrokerId> avoided, CancellationToken stopping)
    {
        if (!seat.HasVote)
            return false;
        VoterRoll roll = seat.Roll;
        SortedDictionary<BrokerId, SeatReport> reports =
            await survey.AskAsync(roll.Voters.Except(avoided), options.RequestTimeout, stopping);
        return reports.Values.Count(report => report.Votes) > roll.Voters.Count / 2;
    }

    private Task SuspendAsync()
    {
        if (seat.Voter?.Gate is not { IsSuspended: false } gate)
            return Task.CompletedTask;
        environment.Log.Suspended();
        return gate.SuspendAsync();
    }

    private void Resume()
    {
        if (seat.Voter?.Gate is not { IsSuspended: true } gate)
            return;
        environment.Log.Resumed();
        gate.Resume();
    }
}
