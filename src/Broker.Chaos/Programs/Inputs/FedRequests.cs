using System.Diagnostics;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>
/// The requests that <c>--feed</c> sends to a program whose rows <c>--expected</c> lists. The rows are the input of the
/// ledger, and each confirmed request must have one.
/// </summary>
/// <param name="open">Opens the feed with a ledger, and the number that it must add to each id.</param>
internal sealed class FedRequests(
    ExpectedRecords rows, RecordIds ids, Objectives limits, Func<RecordLedger, long, IRecordSource> open)
    : IRecordSource
{
    /// <summary>Requests are numbered this far above the rows, so that no generated key is taken for one.</summary>
    private const long Gap = 1_000_000;

    /// <summary>Larger keys are ignored, so that the numbers of requests fit a 32-bit column.</summary>
    private const long MaxKey = 1_000_000_000;

    private const int MaxExamples = 8;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly RecordLedger _requests = new(partitions: 1) { AllowsLateStart = limits.AllowsLateStart };
    private IReadOnlySet<string> _earlier = new HashSet<string>();
    private long _offset = Gap;

    /// <summary>
    /// Compares the confirmed requests with the last rows: by number if the rows have the requests' numbers, and
    /// otherwise by count. Call it after feeding has ended.
    /// </summary>
    public RunCheck Check
    {
        get
        {
            long[] confirmed = [.. _requests.Records.Where(each => each.IsMissing).Select(at => _offset + at.Id)];
            string[] saved = [.. rows.Latest.Except(_earlier)];
            HashSet<long> numbers = [.. saved.Select(ids.FindInLine).OfType<long>()];
            numbers.IntersectWith(_requests.Records.Select(each => _offset + each.Id));
            long[] absent = [.. confirmed.Where(id => !numbers.Contains(id))];
            int count = numbers.Count > 0 ? absent.Length : Math.Max(0, confirmed.Length - saved.Length);
            string detail = numbers.Count > 0
                ? $"--feed succeeded for {string.Join(", ", absent.Take(MaxExamples))}"
                    + $"{(absent.Length > MaxExamples ? " and more" : "")}, which --expected does not print"
                : $"--feed succeeded for {Text.Of(confirmed.Length)} requests, but --expected prints only "
                    + $"{Text.Of(saved.Length)} new ids";
            string[] details = count == 0 ? [] : [detail, "respond only after the database has committed"];
            return new("request-lost", "The program confirmed a request that its database lacks", count, details)
            {
                Allowed = count <= limits.MaxLost ? "on request" : null,
            };
        }
    }

    public Task RunAsync(CancellationToken until) =>
        Task.WhenAll(rows.RunAsync(until), open(_requests, _offset).RunAsync(until));

    public async Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token)
    {
        // Until a request has succeeded, all rows are of earlier runs. Their query may need the program to be up.
        if (_requests.LastAcknowledged == 0)
        {
            await rows.ListEarlierAsync(token);
            _earlier = rows.Latest;
            long highest = _earlier.Select(ids.FindInLine).Where(key => key <= MaxKey).Max() ?? 0;
            _offset = Gap * (1 + ((highest + Gap - 1) / Gap));
        }

        await open(_requests, _offset).SendToAllAsync(isWarmUp, each, token);
        if (_requests.LastAcknowledged > 0)
            await rows.SendToAllAsync(isWarmUp, each, token);
    }

    /// <summary>A request whose job is in a dead-letter topic needs no row, if the user allows that.</summary>
    public void DeadLetter(long? id, long now)
    {
        if (limits.AllowsDeadLetters)
            _requests.DeadLetter(id - _offset, now);
    }

    /// <summary>After the last request: waits for a program that saves its rows after it has responded.</summary>
    public async Task UntilSavedAsync(TimeSpan idleTimeout, CancellationToken token)
    {
        (int fewest, long since) = (Check.Count, Stopwatch.GetTimestamp());
        while (fewest > 0 && Stopwatch.GetElapsedTime(since) < idleTimeout)
        {
            await Task.Delay(RetryDelay, token);
            await rows.Query.TryAsync(token);
            if (Check.Count is var unsaved && unsaved < fewest)
                (fewest, since) = (unsaved, Stopwatch.GetTimestamp());
        }
    }
}
