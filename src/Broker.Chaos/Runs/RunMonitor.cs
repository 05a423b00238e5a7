using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Runs;

/// <summary>Records a run's history, and reports its progress meanwhile.</summary>
internal sealed class RunMonitor(Progress progress) : IRecorder
{
    private readonly Recorder _recorder = new(TimeProvider.System);
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly ConcurrentDictionary<string, bool> _succeeded = new();

    /// <summary>For each process that has begun a write, whether one has completed.</summary>
    private readonly ConcurrentDictionary<int, bool> _writers = new();

    private int _operations;
    private int _errors;

    /// <summary>The current time on the history's clock, in nanoseconds.</summary>
    public long Now => Stopwatch.GetElapsedTime(_started).Ticks * TimeSpan.NanosecondsPerTick;

    public WriteRecovery Writes { get; } = new(TimeProvider.System);

    public string? LastError { get; private set; }

    /// <summary>Whether a client's first write is in flight, which includes its connection setup.</summary>
    public bool HasStartingWriter => _writers.Any(writer => !writer.Value);

    /// <summary>Replaces the operation counts in the status line.</summary>
    public Func<string>? Status { get; set; }

    /// <summary>Whether such an operation has succeeded. A transaction counts only if it wrote.</summary>
    public bool HasSucceeded(string function) => _succeeded.ContainsKey(function);

    public History ToHistory() => _recorder.ToHistory();

    public Operation Record(
        int process, OperationType type, string function, OperationValue value, string? error = null,
        bool isCorrupt = false)
    {
        Operation operation = _recorder.Record(process, type, function, value, error, isCorrupt);
        if (process != Operation.Nemesis)
            Writes.Note(operation);
        if (process == Operation.Nemesis)
            Announce(operation);
        else if (type != OperationType.Invoke)
            Count(operation);
        if (function is Functions.Send or Functions.Txn && !_writers.GetValueOrDefault(process))
            _writers[process] = type != OperationType.Invoke;
        return operation;
    }

    /// <summary>Records each requested fault that was never injected.</summary>
    public void ReportUnfired(IEnumerable<string> names)
    {
        foreach (string name in names)
            Record(Operation.Nemesis, OperationType.Info, Functions.FaultNotFired, new Told(name));
    }

    public void ReportUnhealed(string missing) => Record(
        Operation.Nemesis, OperationType.Info, Functions.Unhealed, new Told(missing), $"still missing: {missing}");

    /// <summary>Shows the status line and runs the observer until <paramref name="run"/> has ended.</summary>
    public async Task WatchAsync(Observer observer, Func<Task> run)
    {
        using CancellationTokenSource over = new();
        FirstLook look = new(_recorder);
        string Line() => Status?.Invoke()
            ?? $"{Text.Of(_operations)} operations, {Text.Of(_errors)} errors, {look.Anomalies} anomalies so far";
        Task watching = Task.WhenAll(
            observer.RunAsync(over.Token), look.RunAsync(over.Token), progress.RunAsync(Line, over.Token));
        try
        {
            await run();
        }
        finally
        {
            await over.CancelAsync();
            await watching;
        }
    }

    private void Count(Operation completion)
    {
        Interlocked.Increment(ref _operations);
        if (completion.Type != OperationType.Ok)
        {
            Interlocked.Increment(ref _errors);
            LastError = completion.Error;
        }
        else if (completion.Function != Functions.Txn || completion.Sends().Count > 0)
        {
            _succeeded.TryAdd(completion.Function, true);
        }
    }

    private void Announce(Operation operation)
    {
        if (operation.Function.StartsWith(Functions.Start, StringComparison.Ordinal) && operation.Value is Told target)
            progress.Say($"{operation.Function[Functions.Start.Length..]}: {target.Text}");
        else if (operation.Function.StartsWith(Functions.Stop, StringComparison.Ordinal))
            progress.Say($"{operation.Function[Functions.Stop.Length..]}: ended");
        else if (operation.Function == Functions.Ended)
            progress.Say($"{operation.Error}");
    }
}
