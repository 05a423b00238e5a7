using System.CommandLine;
using System.Net;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Testing;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Dev;

/// <summary><c>broker dev</c>: a whole cluster in this process, to try things with.</summary>
internal sealed class DevCommand : Command
{
    private readonly Option<int> _port = new("--port")
    {
        Description = "The first broker's client port; the others use the following ports",
        DefaultValueFactory = _ => 9092,
    };

    private readonly Option<ushort?> _httpPort = new("--http-port")
    {
        Description = "Port for the console, HTTP API and metrics [default: --port + 200, or else a free port]",
    };

    private readonly Option<ushort> _amqpPort = new("--amqp-port")
    {
        Description = "The first broker's AMQP port; the others use the following ports. 0: free ports",
        DefaultValueFactory = _ => 5672,
    };

    private readonly Option<ushort> _registryPort = new("--schema-registry-port")
    {
        Description = "The first broker's schema registry port; the others use the following ports. 0: free ports",
        DefaultValueFactory = _ => 8081,
    };

    private readonly Option<string?> _bind = new("--bind")
    {
        Description = "The IP address to serve clients on, without authentication; use 0.0.0.0 in a container "
            + "[default: 127.0.0.1]",
    };

    private readonly Option<string?> _advertise = new("--advertise")
    {
        Description = "The host that clients connect to; behind mapped ports, HOST:FIRST-PORT or HOST:PORT,PORT,PORT "
            + "[default: --bind, or 127.0.0.1 for 0.0.0.0]",
    };

    private readonly Option<DirectoryInfo?> _data = new("--data")
    {
        Description = "The data directory; by default a temporary one that is deleted on exit",
    };

    private readonly Option<string?> _setup = new("--apply", "--file", "-f")
    {
        Description = "Create the topics, queues and other resources of this setup file; see `broker apply`",
    };

    private readonly Option<bool> _verbose = new("--verbose") { Description = "Also log informational messages" };

    public DevCommand()
        : base("dev", "Run a three-broker development cluster in this process")
    {
        Options.Add(_port);
        Options.Add(_httpPort);
        Options.Add(_amqpPort);
        Options.Add(_registryPort);
        Options.Add(_bind);
        Options.Add(_advertise);
        Options.Add(_data);
        Options.AddAll(_setup, LossConsent.AcceptOption());
        Options.Add(_verbose);
        SetAction((parsed, stop) => RunAsync(parsed, stop));
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken stop)
    {
        string? bind = parsed.GetValue(_bind);
        var addresses = DevAddresses.Parse(bind, parsed.GetValue(_advertise), parsed.GetValue(_port));
        if (bind is null && Environment.GetEnvironmentVariable("DOTNET_RUNNING_IN_CONTAINER") == "true")
            await Console.Error.WriteLineAsync("broker: to serve clients outside this container, add --bind 0.0.0.0.");
        if (!IPAddress.IsLoopback(addresses.Bind))
            await Console.Error.WriteLineAsync("broker: other hosts can use this cluster without authentication.");

        LogLevel level = parsed.GetValue(_verbose) ? LogLevel.Information : LogLevel.Warning;
        ILoggerFactory all = LoggerFactory.Create(logging => ConsoleLogs.Add(logging, LogLevel.Trace));
        using var log = new DevLog(all, stop);
        ILoggerFactory loggers = parsed.GetValue(_verbose) ? all : log;
        string? directory = parsed.GetValue(_data)?.FullName;
        if (File.Exists(directory))
            throw new IOException($"{directory} is a file; --data needs a directory.");
        if (directory is null)
            CheckTemporaryDirectory();
        bool hasData = Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any();
        var amqp = new DevAmqp(parsed.GetValue(_amqpPort));
        var dev = new DevCluster(parsed.GetValue(_port), parsed.GetValue(_httpPort), directory, loggers, level)
        {
            Addresses = addresses,
            Setup = parsed.GetValue(_setup) is { } path
                ? new DevSetup(path)
                {
                    Addresses = addresses,
                    Consent = hasData ? LossConsent.Of(parsed) : LossConsent.All,
                }
                : null,
        };
        var registry = new DevSchemaRegistry(parsed.GetValue(_registryPort), dev.Uses);
        try
        {
            await dev.RunAsync(amqp, registry, Show, stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Ctrl-C is the normal way to stop.
        }

        void Show(TestCluster cluster, HostAndPort http)
        {
            DevBanner.Show(cluster, http, amqp);
            log.MarkStarted();
        }
    }

    private static void CheckTemporaryDirectory()
    {
        try
        {
            Directory.CreateTempSubdirectory("broker-").Delete();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"Cannot write to {Path.GetTempPath()}: {failure.Message.TrimEnd('.')}. Use --data with a writable "
                + "directory, such as /var/lib/broker in the container image.",
                failure);
        }
    }
}
