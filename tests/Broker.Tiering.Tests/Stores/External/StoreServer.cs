using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Testing;

namespace Broker.Tiering.Tests.Stores.External;

/// <summary>A store on a loopback port. Where it is not installed its tests are skipped, except in CI.</summary>
public abstract class StoreServer : IAsyncLifetime
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(3);

    private readonly PortReservation _ports = new();
    private readonly ConcurrentQueue<string?> _output = [];
    private Process? _process;

    protected StoreServer()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        Port = _ports.Next();
    }

    protected int Port { get; }

    protected string Folder { get; } = Directory.CreateTempSubdirectory("store-server-").FullName;

    /// <summary>What is not installed, if <see cref="Command"/> returns null.</summary>
    protected abstract string Missing { get; }

    public async ValueTask InitializeAsync()
    {
        if (Command() is not { } command)
            return;

        command.RedirectStandardOutput = command.RedirectStandardError = true;
        command.WorkingDirectory = Folder;
        _process = Process.Start(command)!;
        _process.OutputDataReceived += (_, line) => _output.Enqueue(line.Data);
        _process.ErrorDataReceived += (_, line) => _output.Enqueue(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        long began = Stopwatch.GetTimestamp();
        while (await Record.ExceptionAsync(CreateBucketAsync) is { } failure)
        {
            if (_process.HasExited || Stopwatch.GetElapsedTime(began) > StartLimit)
                throw new InvalidOperationException($"It did not start:\n{string.Join('\n', _output)}", failure);
            await Task.Delay(200);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            _process.Kill();
            await _process.WaitForExitAsync();
            _process.Dispose();
        }

        _ports.Dispose();
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected void Require() => Requires.That(_process is not null, Missing);

    protected abstract ProcessStartInfo? Command();

    /// <summary>Called until it succeeds.</summary>
    protected abstract Task CreateBucketAsync();
}
