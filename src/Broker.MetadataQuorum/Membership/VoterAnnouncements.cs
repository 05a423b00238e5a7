using Broker.Model;

namespace Broker.MetadataQuorum;

/// <summary>
/// Sends the current voters from the leader to observers that are not fetching from it. An observer stores nothing and
/// starts with its configured voters, so it cannot find the quorum by itself once all of those have been replaced.
/// </summary>
internal sealed class VoterAnnouncements(
    QuorumOptions options, QuorumEnvironment environment, ImageFeed feed, LocalVoter seat, VoterSurvey survey)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, long> _lastFetch = [];

    public void Fetched(BrokerId observer)
    {
        lock (_gate)
            _lastFetch[observer] = environment.Time.GetTimestamp();
    }

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                await Task.Delay(options.RequestTimeout, environment.Ticks, stopping);
                await survey.AskAsync(FindSilentObservers(), options.RequestTimeout, stopping);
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

    private BrokerId[] FindSilentObservers()
    {
        BrokerId[] fetching;
        lock (_gate)
        {
            foreach ((BrokerId observer, long at) in _lastFetch)
            {
                if (environment.Time.GetElapsedTime(at) > options.LongestPoll + options.RequestTimeout)
                    _lastFetch.Remove(observer);
            }

            fetching = [.. _lastFetch.Keys];
        }

        // Version 0 is the bootstrap set, which is in every broker's configuration.
        VoterList roll = seat.Roll;
        return feed.Leadership.Leader != options.Self || roll.Version <= 0
            ? []
            : [.. options.Voters.Union(feed.Image.Brokers.Keys).Except(roll.Voters).Except(fetching)];
    }
}
