using System.Collections.Concurrent;
using System.Diagnostics;

namespace Broker.Interop.Tests.Links;

/// <summary>A process of python/steady.py or node/steady.mjs, and the progress that it reports.</summary>
internal sealed class SteadyScript : IDisposable
{
    private readonly Process _process;
    private readonly string _name;
    private readonly Func<string, bool> _isChecked;
    private readonly int _expected;
    private readonly ConcurrentDictionary<string, (long At, TimeSpan Pause)> _progress = [];
    private readonly ConcurrentQueue<string> _errors = [];
    private volatile string? _lastLog;

    /// <param name="expected">The number of operations that <paramref name="isChecked"/> selects.</param>
    public SteadyScript(string name, string[] command, int expected, Func<string, bool> isChecked)
    {
        (_name, _expected, _isChecked) = (name, expected, isChecked);
        _process = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.OutputDataReceived += (_, line) => Record(line.Data ?? "");
        _process.ErrorDataReceived += (_, line) => _lastLog = line.Data ?? _lastLog;
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    /// <summary>The errors that reached the application.</summary>
    public IEnumerable<string> Errors => _errors;

    /// <summary>The operations that have not succeeded since a <see cref="Stopwatch"/> timestamp.</summary>
    public IEnumerable<string> StalledSince(long timestamp) => _progress.Count != _expected
        ? [$"{_name} runs {_progress.Count} of {_expected} operations: {_errors.LastOrDefault() ?? _lastLog}"]
        : _progress.Where(each => each.Value.At < timestamp).Select(each => $"{_name}: {each.Key}");

    public override string ToString() =>
        $"{_name}: longest pause {_progress.Values.Max(each => each.Pause).TotalSeconds:0.0} s, {_errors.Count} errors";

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private void Record(string line)
    {
        if (line.Split(' ', 2) is ["error", var error])
            _errors.Enqueue($"{_name}: {error}");
        if (line.Split(' ', 2) is not ["ok", var operation] || !_isChecked(operation))
            return;

        long now = Stopwatch.GetTimestamp();
        (long last, TimeSpan longest) = _progress.GetValueOrDefault(operation, (now, TimeSpan.Zero));
        TimeSpan pause = Stopwatch.GetElapsedTime(last, now);
        _progress[operation] = (now, pause > longest ? pause : longest);
    }
}
