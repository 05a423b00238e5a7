using System.Diagnostics;
using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Jobs;

namespace Broker.TestRunner.Running;

/// <summary>Starts the processes of a schedule, and reports each when it ends.</summary>
/// <param name="clock">Started with the run.</param>
internal sealed class Executor(Checkout checkout, RunReport report, TextWriter output, Stopwatch clock)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(30);

    private int _done;

    /// <summary>Returns false if a fatal failure ended it early. No process outlives the call.</summary>
    public async Task<bool> RunAsync(Schedule schedule, CancellationToken token)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(token);
        Dictionary<Task<ProcessEnd>, (WorkItem Item, TimeSpan Start)> running = [];
        Task progress = Task.Delay(ProgressInterval, stop.Token);
        try
        {
            while (true)
            {
                foreach (WorkItem item in schedule.Next(clock.Elapsed))
                    running[RunAsync(item, stop.Token)] = (item, clock.Elapsed);
                if (running.Count == 0)
                    break;
                Task ended = await Task.WhenAny([.. running.Keys, progress]);
                token.ThrowIfCancellationRequested();
                if (ended is Task<ProcessEnd> process && running.Remove(process, out var run))
                {
                    if (!Collect(schedule, run.Item, await process) && run.Item.IsFatal)
                        return false;
                    continue;
                }

                IEnumerable<string> names = running.Values
                    .Select(each => $"{each.Item.Name} ({(clock.Elapsed - each.Start).TotalSeconds:0} s)");
                output.WriteLine($"   {JobListing.Minutes(clock.Elapsed.TotalSeconds)}  {_done} done, "
                    + $"{schedule.Waiting} waiting; running {string.Join(", ", names)}");
                progress = Task.Delay(ProgressInterval, stop.Token);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await ((Task)Task.WhenAll(running.Keys)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        foreach (WorkItem item in schedule.Blocked)
            report.NotRun(item.Name);
        return true;
    }

    private bool Collect(Schedule schedule, WorkItem item, ProcessEnd end)
    {
        WorkResult result = report.Add(item, end);
        if (item.Record?.Invoke(result) is { } note)
            output.WriteLine($"   {item.Name}: {note}");
        schedule.End(item, succeeded: result.Failed == 0);
        _done++;
        return result.Failed == 0;
    }

    private async Task<ProcessEnd> RunAsync(WorkItem item, CancellationToken token)
    {
        TimeSpan start = clock.Elapsed;
        File.Delete(report.ResultFileOf(item.Name));
        if (item.Tests is not null)
            item = item with { Command = [.. item.Command, "-result-xml", report.ResultFileOf(item.Name)] };
        using var session = new Session(checkout, item, report.LogOf(item.Name));
        int? exitCode = await session.WaitAsync(item.Limit, token);
        TimeSpan time = clock.Elapsed - start;
        return new(exitCode, time, session.CpuTime(), item.Tests is null ? [] : await session.LeftoversAsync(token));
    }
}
