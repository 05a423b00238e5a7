using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Text.RegularExpressions;

namespace Broker.Browser.Tests;

/// <summary>A <c>broker dev</c> process, reached through the console address that it prints.</summary>
internal sealed class DevProcess : IDisposable
{
    private const string AddressPrefix = "Console: ";

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("broker-console-");
    private readonly TaskCompletionSource<string> _address = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<string?> _printed = [];
    private readonly Process _process;

    public DevProcess()
    {
        string[] arguments = ["dev", "--port", $"{Port}", "--http-port", "0", "--data", _data.FullName];
        _process = Process.Start(new ProcessStartInfo(Executable, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.ErrorDataReceived += (_, line) => _printed.Enqueue(line.Data);
        _process.OutputDataReceived += (_, line) =>
        {
            _printed.Enqueue(line.Data);
            if (line.Data is null)
                _address.TrySetException(new InvalidOperationException("broker dev exited before it was ready."));
            else if (line.Data.StartsWith(AddressPrefix, StringComparison.Ordinal))
                _address.TrySetResult(line.Data[AddressPrefix.Length..]);
        };
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public static string Executable =>
        Environment.GetEnvironmentVariable("BROKER_EXECUTABLE") ?? Path.Combine(AppContext.BaseDirectory, "broker");

    public int Port { get; } = FreePorts();

    public Task<string> Address => _address.Task.WaitAsync(TimeSpan.FromMinutes(2));

    /// <summary>The first broker's. It is printed just after the console's address.</summary>
    public string AmqpAddress => Regex.Match(string.Join('\n', _printed), @"amqp://\S+").Value;

    /// <summary>Fails, with all output, if the process or one of its brokers has ended by itself.</summary>
    public void Dispose()
    {
        bool hasExited = _process.HasExited;
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _data.Delete(recursive: true);
        string printed = string.Join('\n', _printed);
        if (hasExited || Regex.IsMatch(printed, @"broker: broker \d+ stopped: "))
            throw new InvalidOperationException($"A broker exited unexpectedly:\n{printed}");
    }

    // Below the ephemeral range, so that no connection takes a killed broker's port. Peer ports are 100 higher.
    private static int FreePorts()
    {
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        return Enumerable.Range(6000 + (Environment.ProcessId % 400 * 3), 1500)
            .First(first => used.All(each => each.Port - first is not (0 or 1 or 2 or 100 or 101 or 102)));
    }
}
