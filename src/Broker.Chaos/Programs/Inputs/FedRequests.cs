using System.Diagnostics;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Programs.Inputs;

/// <summary>
/// The requests that <c>--feed</c> sends to a program whose rows <c>--expected</c> lists. The rows are the input of the
/// ledger, and each confirmed request must have one.
/// </summary>
internal sealed class FedRequests : IRecordSource
{
    /// <summary>Requests are numbered this far above the rows, so that no generated key is taken for one.</summary>
    private const long Gap = 1_000_000;

    /// <summary>Larger keys are ignored, so that the numbers of requests fit a 32-bit column.</summary>
    private const long MaxKey = 1_000_000_000;

    private const int MaxExamples = 8;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly RecordLedger _requests = new(partitions: 1);
    private readonly ExpectedRecords _rows;
    private readonly RecordIds _ids;
    private readonly IReadOnlySet<string> _earlier;
    private readonly long _offset;
    private readonly IRecordSource _feed;

    /// <param name="rows">It has listed the rows of earlier runs.</param>
    /// <param name="open">Opens the feed with a ledger, and the number that it must add to each id.</param>
    public FedRequests(ExpectedRecords rows, RecordIds ids, Func<RecordLedger, long, IRecordSource> open)
    {
        (_rows, _ids, _earlier) = (rows, ids, rows.Latest);
        long highest = _earlier.Select(ids.FindInLine).Where(key => key <= MaxKey).Max() ?? 0;
        _offset = Gap * (1 + ((highest + Gap - 1) / Gap));
        _feed = open(_requests, _offset);
    }

    /// <summary>
    /// Compares the confirmed requests with the last rows: by number if the rows have the requests' numbers, and
    /// otherwise by count. Call it after feeding has ended.
    /// </summary>
    public RunCheck Check
    {
        get
        {
            long[] confirmed = [.. _requests.Records.Where(each => each.IsAcknowledged).Select(at => _offset + at.Id)];
            string[] rows = [.. _rows.Latest.Except(_earlier)];
            HashSet<long> numbers = [.. rows.Select(_ids.FindInLine).OfType<long>()];
            numbers.IntersectWith(_requests.Records.Select(each => _offset + each.Id));
            long[] absent = [.. confirmed.Where(id => !numbers.Contains(id))];
            int count = numbers.Count > 0 ? absent.Length : Math.Max(0, confirmed.Length - rows.Length);
            string detail = numbers.Count > 0
                ? $"--feed succeeded for {string.Join(", ", absent.Take(MaxExamples))}"
                    + $"{(absent.Length > MaxExamples ? " and more" : "")}, which --expected does not print"
                : $"--feed succeeded for {Text.Of(confirmed.Length)} requests, but --expected prints only "
                    + $"{Text.Of(rows.Length)} new ids";
            string[] details = count == 0 ? [] : [detail, "respond only after the database has committed"];
            return new("request-lost", "The program confirmed a request that its database lacks", count, details);
        }
    }

    public Task RunAsync(CancellationToken until) => Task.WhenAll(_rows.RunAsync(until), _feed.RunAsync(until));

    public async Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token)
    {
        await _feed.SendToAllAsync(isWarmUp, each, token);
        await _rows.SendToAllAsync(isWarmUp, each, token);
    }

    /// <summary>After the last request: waits for a program that saves its rows after it has responded.</summary>
    public async Task UntilSavedAsync(TimeSpan limit, CancellationToken token)
    {
        for (long start = Stopwatch.GetTimestamp(); Check.Count > 0 && Stopwatch.GetElapsedTime(start) < limit;)
        {
            await Task.Delay(RetryDelay, token);
            await _rows.Query.TryAsync(token);
        }
    }
}
