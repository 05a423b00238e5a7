using System.Collections.Concurrent;
using System.IO.Compression;
using System.Reflection;
using Broker.Server.Configuration;

namespace Broker.Cli.Commands.Bundles;

/// <summary>The files of a debug bundle, and the list of what could not be collected. Thread-safe.</summary>
internal sealed class DebugBundle(SecretFilter secrets)
{
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<string, string> _files = new();
    private readonly ConcurrentQueue<string> _missing = new();

    public SecretFilter Secrets => secrets;

    public bool IsEmpty => _files.IsEmpty;

    public IEnumerable<string> Missing => _missing.Order(StringComparer.Ordinal);

    /// <param name="text">Must have no secrets.</param>
    public void Add(string name, string text) => _files[name] = text;

    public void AddLines(string name, IEnumerable<string> lines) => Add(name, secrets.Redact(TextOf(lines)));

    public void AddMissing(string what, string reason) => _missing.Enqueue($"{what}: {secrets.Redact(reason)}");

    /// <summary>Runs a step with a time limit. Any failure is listed as missing, and returns false.</summary>
    public async Task<bool> TryAsync(string what, Func<CancellationToken, Task> step, CancellationToken token)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(StepTimeout);
        try
        {
            // A read of a hung disk ignores the token.
            await Task.Run(() => step(limit.Token), limit.Token).WaitAsync(limit.Token);
            return true;
        }
        catch (Exception failure) when (!token.IsCancellationRequested)
        {
            AddMissing(what, failure is OperationCanceledException ? "timed out" : failure.Message);
            return false;
        }
    }

    /// <summary>Creates an archive that only its owner can read. A failure leaves no file.</summary>
    public void Save(string path)
    {
        var version = typeof(DebugBundle).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>();
        Add("bundle.txt", $"created: {DateTime.UtcNow:u}\ncommand version: {version?.InformationalVersion}\n");
        Add("missing.txt", TextOf(Missing));
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        try
        {
            using var archive = new ZipArchive(file, ZipArchiveMode.Create);
            foreach (string name in _files.Keys.Order(StringComparer.Ordinal))
            {
                using var entry = new StreamWriter(archive.CreateEntry(name).Open());
                entry.Write(_files[name]);
            }
        }
        catch (IOException)
        {
            File.Delete(path);
            throw;
        }
    }

    private static string TextOf(IEnumerable<string> lines) => string.Concat(lines.Select(line => line + "\n"));
}
