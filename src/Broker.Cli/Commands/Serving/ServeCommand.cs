using System.CommandLine;
using System.Runtime.ExceptionServices;
using Broker.Amqp;
using Broker.Cli.Output;
using Broker.SchemaRegistry;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Tiering;
using Broker.Workflows.Deployment;
using Broker.Workflows.Deployment.Restarting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Serving;

/// <summary><c>broker serve</c>: one broker of a cluster.</summary>
internal sealed partial class ServeCommand : Command
{
    private static readonly TimeSpan CrashReportTimeout = TimeSpan.FromSeconds(2);

    private readonly ConfigOptions _config = new();

    public ServeCommand()
        : base("serve", "Run one broker of a cluster")
    {
        _config.AddTo(this);
        SetAction(RunAsync);
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken stop)
    {
        BrokerOptions options = _config.Load(parsed, out IReadOnlyList<string> warnings);
        string? config = _config.PathOf(parsed);
        StartFiles files = new(options, config, () => _config.Load(parsed, out _), Environment.ProcessPath!);
        using IHost host = Build(options, Bundle.ClusterFileIn(Path.GetDirectoryName(config)), files);
        ILogger logger = host.Services.GetRequiredService<ILogger<BrokerOptions>>();
        foreach (string warning in warnings.Concat(GcVariables.Warnings()))
            LogConfigWarning(logger, warning);
        BrokerService service = host.Services.GetRequiredService<BrokerService>();

        // A certificate that cannot be loaded fails here, before the host starts.
        _ = service.Node;
        AppDomain.CurrentDomain.UnhandledException +=
            (_, crash) => ReportCrash(service.Node, (Exception)crash.ExceptionObject);

        // Disposes the host at its end: what it held has to be asked for before.
        await host.RunAsync(stop);
        if (service.Failure is { } failure)
            ExceptionDispatchInfo.Throw(failure);
    }

    private static IHost Build(BrokerOptions options, string? clusterFile, StartFiles files)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        ConsoleLogs.Add(builder.Logging, LogLevel.Trace, options.LogFormat); // LoggerLevels filters at run time.
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = RollingRestart.StopLimit);
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton(
            services => NewEnvironment(services.GetRequiredService<ILoggerFactory>(), clusterFile, files));
        builder.Services.AddSingleton<BrokerService>();
        builder.Services.AddHostedService(services => services.GetRequiredService<BrokerService>());
        builder.Services.AddHostedService<SystemdNotifier>();
        return builder.Build();
    }

    private static BrokerEnvironment NewEnvironment(ILoggerFactory loggers, string? clusterFile, StartFiles files)
    {
        BrokerEnvironment environment = BrokerEnvironment
            .Real(TimeProvider.System, new Random(), new LoggerLevels(loggers, LogLevel.Information))
            .WithTiering()
            .WithAmqp()
            .WithSchemaRegistry();
        return environment with
        {
            KeepsCrashReports = true,
            AwaitsExistingCluster = true,
            ClusterFile = clusterFile,
            StartFiles = files,
            QuarantinesFailedReplicas = Environment.GetEnvironmentVariable("BROKER_EXIT_ON_REPLICA_FAILURE") != "1",
        };
    }

    // On another thread, so that a hung disk cannot keep the process alive.
    private static void ReportCrash(BrokerNode node, Exception crash)
    {
        var writer = new Thread(() => node.ReportCrash(crash)) { IsBackground = true };
        writer.Start();
        writer.Join(CrashReportTimeout);
    }

    [LoggerMessage(LogLevel.Warning, "{Warning}")]
    private static partial void LogConfigWarning(ILogger logger, string warning);
}
