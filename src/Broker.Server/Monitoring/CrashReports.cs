using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Broker.Server.Configuration;
using Broker.Server.Health;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Monitoring;

// crashes/running           exists while a broker runs. It reserves the disk space for a report, and becomes one.
// crashes/TIME-fatal.txt    an exception ended the broker
// crashes/TIME-killed.txt   the next start found crashes/running
// crashes/TIME-replica.txt  an exception quarantined a replica
// The files are for people: only their names are parsed. They are never flushed, because a flush may just have failed.

/// <summary>Keeps a broker's latest crash reports. An I/O error is only logged. Thread-safe; writes block.</summary>
internal sealed partial class CrashReports(IFileSystem files, BrokerOptions options, TimeProvider time, ILogger logger)
{
    public const int MaxPerKind = 10;
    public const int MaxBytes = 16 << 10;

    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'";
    private const string Running = "running";
    private const string Fatal = "-fatal.txt";
    private const string Killed = "-killed.txt";
    private const string Replica = "-replica.txt";

    private static readonly TimeSpan RecentPeriod = TimeSpan.FromHours(24);

    private readonly Lock _gate = new();
    private readonly string _directory = Path.Combine(options.DataDirectory, "crashes");
    private volatile ImmutableSortedDictionary<string, string> _reports =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Describes this process. Null before <see cref="Begin"/> and after <see cref="End"/>.</summary>
    private string? _header;

    /// <summary>The texts by file name. Uses no disk.</summary>
    public IReadOnlyDictionary<string, string> All => _reports;

    /// <summary>Call once the data directory is locked. Reports the previous process if it did not stop.</summary>
    public void Begin(string bootId)
    {
        lock (_gate)
        {
            _header = $"broker: {options.Id}\n{ProductVersion.Description}started: {time.GetUtcNow():u}\n"
                + $"process id: {Environment.ProcessId}\nboot id: {bootId}\n";
            Attempt(() =>
            {
                files.CreateDirectory(_directory);
                foreach (string name in files.ListFiles(_directory).Where(name => TimeOf(name) is not null))
                    Attempt(() => _reports = _reports.SetItem(name, Read(name)));
                if (files.FileExists(PathOf(Running)))
                    Add(Killed, DescribeKill(Read(Running), bootId));
                Write(Running, _header.PadRight(MaxBytes));
            });
        }
    }

    /// <summary>Only the first call counts.</summary>
    /// <param name="failure">Null after a requested stop.</param>
    public void End(Exception? failure)
    {
        lock (_gate)
        {
            if (_header is null)
                return;

            if (failure is null)
                Attempt(() => files.DeleteFile(PathOf(Running)));
            else
                Add(Fatal, $"{_header}\n{failure}\n");
            _header = null;
        }
    }

    public void AddReplicaFailure(string partition, Exception failure)
    {
        lock (_gate)
        {
            if (_header is not null)
                Add(Replica, $"{_header}partition: {partition}\n\n{failure}\n");
        }
    }

    /// <summary>These are warnings, because scripts kill a broker and then wait for a healthy cluster.</summary>
    public void Register(HealthConditions health)
    {
        health.AddOwn(
            "recent_crash", Severity.Note, () => Describe("The broker crashed or was killed", Fatal, Killed));
        health.AddOwn("recent_crash", Severity.Note, () => Describe("A replica failed", Replica));
    }

    private static DateTimeOffset? TimeOf(string name) => DateTimeOffset.TryParseExact(
        name.Split('-')[0], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
        ? at
        : null;

    private static string DescribeKill(string header, string bootId) =>
        $"{header}\nThe process ended without a controlled shutdown or a report. The file name has the time of the "
        + "next start.\n"
        + (header.Contains($"boot id: {bootId}", StringComparison.Ordinal)
            ? "Possible causes are SIGKILL, the out-of-memory killer, SIGSEGV, a stack overflow and a hung disk. "
                + "Check the exit status, the standard error output and the kernel log.\n"
            : "The host has restarted, or the data directory has moved to another host.\n");

    [LoggerMessage(2322, LogLevel.Warning, "Wrote the crash report {Path}.")]
    private static partial void LogWritten(ILogger logger, string path);

    [LoggerMessage(2323, LogLevel.Warning, "Cannot update the crash reports: {Reason}")]
    private static partial void LogFailure(ILogger logger, string reason);

    private IEnumerable<string> NamesOf(string kind) =>
        _reports.Keys.Where(name => name.EndsWith(kind, StringComparison.Ordinal));

    private string? Describe(string what, params string[] kinds) =>
        kinds.SelectMany(NamesOf).Where(name => (time.GetUtcNow() - TimeOf(name))?.Duration() < RecentPeriod)
            .Order(StringComparer.Ordinal).ToArray() is [.., var latest] recent
            ? $"{what} in the last 24 hours. Reports in data.dir: {recent.Length}; the latest is crashes/{latest}. "
                + "`broker debug bundle` collects them."
            : null;

    private void Add(string kind, string text)
    {
        DateTimeOffset at = time.GetUtcNow();
        string name;
        while (_reports.ContainsKey(name = at.ToString(TimeFormat, CultureInfo.InvariantCulture) + kind))
            at = at.AddMilliseconds(1);
        foreach (string old in NamesOf(kind).SkipLast(MaxPerKind - 1))
        {
            _reports = _reports.Remove(old);
            Attempt(() => files.DeleteFile(PathOf(old)));
        }

        // Secrets first: one that is cut in two would not be recognized.
        text = options.Secrets.Redact(text);
        text = text[..Math.Min(text.Length, MaxBytes)];
        _reports = _reports.Add(name, text);
        Attempt(() =>
        {
            Write(kind == Replica ? name : Running, text);
            if (kind != Replica)
                files.Rename(PathOf(Running), PathOf(name));
            LogWritten(logger, PathOf(name));
        });
    }

    private string PathOf(string name) => Path.Combine(_directory, name);

    private string Read(string name)
    {
        using IFile file = files.Open(PathOf(name), FileMode.Open);
        byte[] bytes = new byte[MaxBytes];
        return Encoding.UTF8.GetString(bytes, 0, file.Read(bytes, 0)).TrimEnd(' ', '\0');
    }

    private void Write(string name, string text)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        int length = Math.Min(bytes.Length, MaxBytes);
        using IFile file = files.Open(PathOf(name), FileMode.OpenOrCreate);
        file.Write(bytes.AsSpan(0, length), 0);
        file.SetLength(length);
    }

    private void Attempt(Action step)
    {
        try
        {
            step();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogFailure(logger, failure.Message);
        }
    }
}
