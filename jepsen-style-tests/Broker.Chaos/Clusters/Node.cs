using System.Diagnostics;
using System.Runtime.InteropServices;
using Broker.Chaos.Network;

namespace Broker.Chaos.Clusters;

/// <summary>
/// One broker: a process, its configuration, its log and its data. Faults overlap, so each verb does nothing where
/// there is nothing to do for it.
/// </summary>
public sealed partial class Node(int id, string folder, INetwork network, string executable) : IDisposable
{
    private const int Terminate = 15;
    private const int Continue = 18;
    private const int Stop = 19;

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(60);

    // In a mount namespace of its own: only this broker sees another run of the kernel.
    private static readonly string[] UnderAnotherKernel =
    [
        "unshare", "--mount", "--propagation", "slave",
        "sh", "-c", "mount --bind \"$0\" /proc/sys/kernel/random/boot_id && exec \"$@\"",
    ];

    private readonly SemaphoreSlim _gate = new(1);

    /// <summary>Whoever looks for its end may still look at the last one while the next one starts.</summary>
    private readonly List<Process> _lives = [];

    private readonly string _bootFile = Path.Combine(folder, $"broker-{id}.boot");
    private IReadOnlyList<string> _wrapping = [];
    private IReadOnlyList<string> _libraries = [];
    private Process? _process;
    private bool _isEndedByUs;

    public int Id => id;

    public NodeAddresses Addresses { get; } = network.AddressesOf(id);

    /// <summary>Where its data directory is: a disk of its own may be mounted there.</summary>
    public string Home { get; } = Path.Combine(folder, $"broker-{id}");

    public string Data => Path.Combine(Home, "data");

    public string ConfigurationFile { get; } = Path.Combine(folder, $"broker-{id}.json");

    public string LogFile { get; } = Path.Combine(folder, $"broker-{id}.log");

    private IEnumerable<string> Preloading =>
        _libraries.Count == 0 ? [] : ["env", $"LD_PRELOAD={string.Join(':', _libraries)}"];

    public bool IsRunning => _process is { HasExited: false };

    /// <summary>The exit code of a broker that ended without being told to; null where none did.</summary>
    public int? EndedByItself => _process is { HasExited: true } ended && !_isEndedByUs ? ended.ExitCode : null;

    public Task StartAsync() => InTurnAsync(() =>
    {
        if (!IsRunning)
        {
            // The shell gives the broker its log and is gone; the session keeps it from this program's Ctrl-C.
            string[] command =
            [
                "-c", "exec \"$@\" >>\"$0\" 2>&1", LogFile,
                "setsid", .. network.Enter(id), .. _wrapping, .. Preloading,
                executable, "serve", "--config", ConfigurationFile,
            ];
            Process started = Process.Start(new ProcessStartInfo("sh", command) { RedirectStandardInput = true })!;
            started.StandardInput.Close();
            _lives.Add(started);
            _process = started;
            _isEndedByUs = false;
        }

        return Task.CompletedTask;
    });

    public Task KillAsync() => KillAsync(() => Task.CompletedTask);

    /// <summary>Kills it, and does something before anybody can start it again.</summary>
    public Task KillAsync(Func<Task> whileDown) => InTurnAsync(async () =>
    {
        if (IsRunning)
        {
            _isEndedByUs = true;
            _process!.Kill();
            await _process.WaitForExitAsync();
        }

        await whileDown();
    });

    /// <summary>In order: SIGTERM, and waits for the end.</summary>
    /// <exception cref="ClusterException">It did not end in time, and was killed.</exception>
    public Task StopAsync() => InTurnAsync(async () =>
    {
        if (!IsRunning)
        {
            return;
        }

        _isEndedByUs = true;
        Signal(_process!.Id, Continue);
        Signal(_process.Id, Terminate);
        using CancellationTokenSource limit = new(StopLimit);
        try
        {
            await _process.WaitForExitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            _process.Kill();
            throw new ClusterException($"broker {id} did not exit within {StopLimit.TotalSeconds} s of SIGTERM");
        }
    });

    /// <summary>From the next start on the broker is told another run of the kernel than other processes are.</summary>
    public void UseBootFile()
    {
        Reboot();
        Wrap([.. UnderAnotherKernel, _bootFile]);
    }

    /// <summary>Puts something before the broker's command, from the next start on.</summary>
    public void Wrap(IEnumerable<string> command) => _wrapping = [.. _wrapping, .. command];

    /// <summary>
    /// From the next start on the broker, and nothing that is run before it, loads a library before all others.
    /// </summary>
    /// <param name="library">Its file.</param>
    /// <param name="settings">What is in the environment for it: NAME=value.</param>
    public void Preload(string library, params string[] settings)
    {
        _libraries = [.. _libraries, library];
        Wrap(["env", .. settings]);
    }

    /// <summary>The machine was off.</summary>
    public void Reboot() => File.WriteAllText(_bootFile, $"{Guid.NewGuid()}\n");

    public void Pause() => SignalIfRunning(Stop);

    public void Resume() => SignalIfRunning(Continue);

    public void Dispose()
    {
        if (IsRunning)
        {
            _process!.Kill();
            _process.WaitForExit();
        }

        _lives.ForEach(life => life.Dispose());
        _gate.Dispose();
    }

    private void SignalIfRunning(int signal)
    {
        if (IsRunning)
        {
            Signal(_process!.Id, signal);
        }
    }

    private async Task InTurnAsync(Func<Task> act)
    {
        await _gate.WaitAsync();
        try
        {
            await act();
        }
        finally
        {
            _gate.Release();
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Signal(int process, int signal);
}
