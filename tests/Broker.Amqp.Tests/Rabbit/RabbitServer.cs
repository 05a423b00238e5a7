using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Broker.Amqp.Tests.Rabbit;

/// <summary>One RabbitMQ node with its own loopback ports and directory. It starts on first use.</summary>
public sealed class RabbitServer : IDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(5);

    private readonly string _folder = Directory.CreateTempSubdirectory("rabbitmq-").FullName;
    private readonly Stack<Process> _processes = [];
    private Task<int>? _started;

    /// <summary>Loads the management plugin and the consistent-hash exchange, which slow the start.</summary>
    public bool HasPlugins { get; init; }

    /// <summary>Known once it has started.</summary>
    public int ManagementPort { get; private set; }

    public Task<int> GetPortAsync() => _started ??= StartAsync();

    public void Dispose()
    {
        foreach (Process process in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static int[] FreePorts(int count)
    {
        TcpListener[] listeners = [.. Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        Array.ForEach(listeners, listener => listener.Start());
        int[] ports = Array.ConvertAll(listeners, listener => ((IPEndPoint)listener.LocalEndpoint).Port);
        Array.ForEach(listeners, listener => listener.Dispose());
        return ports;
    }

    private async Task<int> StartAsync()
    {
        Requires.Installed("need_rabbitmq");
        string prefix = Requires.InRepository(".build/rabbitmq")!, log = Path.Combine(_folder, "output.log");
        int[] ports = FreePorts(4);
        ManagementPort = ports[3];
        await File.WriteAllTextAsync(
            $"{_folder}/rabbitmq.conf",
            $"listeners.tcp.1 = 127.0.0.1:{ports[0]}\n"
            + (HasPlugins ? $"management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {ManagementPort}\n" : ""));
        await File.WriteAllTextAsync(
            $"{_folder}/plugins", HasPlugins ? "[rabbitmq_management,rabbitmq_consistent_hash_exchange]." : "[].");
        await File.WriteAllTextAsync(log, "");
        string[] environment =
        [
            $"PATH={prefix}/bin:{Environment.GetEnvironmentVariable("PATH")}", $"HOME={_folder}",
            $"ERL_EPMD_PORT={ports[1]}", "ERL_EPMD_ADDRESS=127.0.0.1", $"RABBITMQ_DIST_PORT={ports[2]}",
            $"RABBITMQ_CONFIG_FILE={_folder}/rabbitmq.conf", $"RABBITMQ_ENABLED_PLUGINS_FILE={_folder}/plugins",
            $"RABBITMQ_MNESIA_BASE={_folder}/data", $"RABBITMQ_LOG_BASE={_folder}/logs", "RABBITMQ_LOGS=-",
            "RABBITMQ_NODENAME=reference@localhost",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=+S 1 -kernel inet_dist_use_interface {127,0,0,1}",
        ];
        foreach (string program in (string[])["epmd", $"{prefix}/lib/rabbitmq/sbin/rabbitmq-server"])
        {
            string[] arguments = [.. environment, "sh", "-c", """exec "$1" >>"$0" 2>&1 </dev/null""", log, program];
            _processes.Push(Process.Start(new ProcessStartInfo("env", arguments) { WorkingDirectory = _folder })!);
        }

        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(100))
        {
            string output = await File.ReadAllTextAsync(log);
            if (output.Contains("Server startup complete", StringComparison.Ordinal))
                return ports[0];
            if (_processes.Peek().HasExited || watch.Elapsed > StartLimit)
                throw new InvalidOperationException($"RabbitMQ did not start:\n{output}");
        }
    }
}
