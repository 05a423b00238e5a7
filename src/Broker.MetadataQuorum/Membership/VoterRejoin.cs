using Broker.Metadata;
using Broker.Model;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum;

/// <summary>
/// Restores the vote of a listed voter that lost its metadata log. It has forgotten its votes and acknowledgements, so
/// it leaves the voter set and joins as a new member; the remaining quorum commits both changes. Between the two it
/// looks like any observer, so a marker file carries the intent across a crash.
/// </summary>
internal sealed partial class VoterRejoin(
    QuorumOptions options, QuorumEnvironment environment, ImageFeed feed, LocalVoter seat, VoterSurvey survey,
    QuorumAdmin desk)
{
    private readonly string _marker = Path.GetFullPath(options.Directory).TrimEnd('/') + ".rejoin";
    private string? _lastObstacle;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (!seat.HasVote)
        {
            bool? isListed = await IsListedAsync(cancellation);
            if (seat.HasVote)
                break;
            if (isListed == false && !environment.Files.FileExists(_marker))
                return;
            if (isListed is not { } listed || !await ChangeAsync(listed, cancellation))
                await Task.Delay(3 * options.RetryDelay, environment.Time, cancellation);
        }

        if (environment.Files.FileExists(_marker))
        {
            environment.Files.DeleteFile(_marker);
            environment.Files.FlushDirectory(Path.GetDirectoryName(_marker)!);
            LogRejoined(environment.Log, options.Self, seat.Roll);
        }
    }

    // Only the leader's list counts: the configured one may name a voter that an operator has removed since.
    private async Task<bool?> IsListedAsync(CancellationToken cancellation)
    {
        BrokerId leader = feed.Leadership.Leader;
        if (leader == BrokerId.None || leader == options.Self
            || await survey.AskAsync(leader, options.RequestTimeout, cancellation) is not { Votes: true } report
            || report.Leadership.Leader != leader)
        {
            return null;
        }

        await seat.LearnAsync(report.Roll, cancellation);
        return seat.Roll.Voters.Contains(options.Self);
    }

    private async Task<bool> ChangeAsync(bool isListed, CancellationToken cancellation)
    {
        try
        {
            if (!environment.Files.FileExists(_marker))
            {
                SealedFile.Replace(environment.Files, _marker, []);
                LogRejoining(environment.Log, options.Self);
            }
        }
        catch (StorageFullException full)
        {
            Report(full.Message);
            return false;
        }

        VoterOutcome outcome = isListed
            ? await desk.RemoveAsync(options.Self, options.ChangePatience, cancellation)
            : await desk.AddAsync(options.Self, options.ChangePatience, cancellation);
        cancellation.ThrowIfCancellationRequested();
        if (outcome.Status != VoterStatus.Done)
            Report(outcome.Message);
        return outcome.Status == VoterStatus.Done;
    }

    private void Report(string obstacle)
    {
        if (obstacle != _lastObstacle)
            LogDelayed(environment.Log, options.Self, obstacle);
        _lastObstacle = obstacle;
    }

    [LoggerMessage(40, LogLevel.Information, "Broker {Broker} lost its metadata log and is rejoining the quorum")]
    private static partial void LogRejoining(ILogger log, BrokerId broker);

    [LoggerMessage(41, LogLevel.Information, "Broker {Broker} rejoined the metadata quorum; the voters are {Voters}")]
    private static partial void LogRejoined(ILogger log, BrokerId broker, VoterList voters);

    [LoggerMessage(42, LogLevel.Warning, "Broker {Broker} will retry rejoining the metadata quorum: {Reason}")]
    private static partial void LogDelayed(ILogger log, BrokerId broker, string reason);
}
