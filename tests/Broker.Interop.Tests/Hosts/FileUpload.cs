using System.Diagnostics;
using System.Text;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Hosts;

/// <summary>One idempotent kcat producer that writes a file slowly, as raw chunks, until it is completed.</summary>
internal sealed class FileUpload : IDisposable
{
    private const int ChunkBytes = 128;
    private const string Delimiter = "<end-of-record>";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(40);

    private readonly Process _kcat;
    private readonly Task<string> _errors;
    private readonly Task _writing;
    private volatile bool _isCompleting;
    private int _records;

    /// <param name="host">Null is the test's own network.</param>
    /// <param name="options">More arguments for kcat.</param>
    public FileUpload(NetworkNamespace? host, string bootstrap, string topic, byte[] content, params string[] options)
    {
        Requires.Programs("kcat");
        string[] arguments =
        [
            "-P", "-E", "-b", bootstrap, "-t", topic, "-p", "0", "-D", Delimiter, "-X", "enable.idempotence=true",
            .. options,
        ];
        _kcat = host?.Start(["kcat", .. arguments]) ?? Process.Start(
            new ProcessStartInfo("kcat", arguments) { RedirectStandardInput = true, RedirectStandardError = true })!;
        _errors = _kcat.StandardError.ReadToEndAsync();
        _writing = WriteAsync(content);
    }

    /// <summary>Records passed to kcat so far.</summary>
    public int Records => Volatile.Read(ref _records);

    /// <summary>Writes the rest at full speed and waits until all of it is acknowledged.</summary>
    public async Task CompleteAsync()
    {
        _isCompleting = true;
        await _kcat.WaitForExitAsync().WaitAsync(ChildProcess.Limit);
        Assert.True(_kcat.ExitCode == 0, await _errors);
        await _writing;
    }

    public void Dispose()
    {
        _kcat.Kill();
        _kcat.WaitForExit();
        _kcat.Dispose();
    }

    private async Task WriteAsync(byte[] content)
    {
        await using Stream input = _kcat.StandardInput.BaseStream;
        foreach (byte[] chunk in content.Chunk(ChunkBytes))
        {
            await input.WriteAsync((byte[])[.. chunk, .. Encoding.ASCII.GetBytes(Delimiter)]);
            Interlocked.Increment(ref _records);
            if (!_isCompleting)
                await Task.Delay(Interval);
        }
    }
}
