using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.SchemaRegistry.Replication;
using Broker.SchemaRegistry.Rest;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.Validation;
using Broker.Schemas;
using Broker.Server.Configuration;
using Broker.Server.Extensions;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;
using Broker.Storage;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Broker.SchemaRegistry;

/// <summary>Composes the registry of one run of a broker. It has no thread or state until it is first used.</summary>
internal sealed class BrokerRegistry : IBrokerExtension, ISchemaRegistry, ISchemaSource<ParsedSchema>
{
    private static readonly TimeSpan LoadCheckInterval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly BrokerOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RestPipeline? _pipeline;
    private readonly RestListener? _listener;
    private volatile RegistryService? _service;
    private Worker? _worker;

    /// <param name="socket">Bound; null without the REST API.</param>
    public BrokerRegistry(
        BrokerOptions options, HttpSecurity security, ILoggerFactory loggers, Socket? socket,
        Func<RequestDelegate, RequestDelegate> wrap)
    {
        (_options, _time, _logger) = (options, security.Time, loggers.CreateLogger("Broker.SchemaRegistry"));
        if (socket is null)
            return;

        Url = SchemaRegistrySettings.UrlOf(options, ((IPEndPoint)socket.LocalEndPoint!).Port);
        _pipeline = new RestPipeline(options, security, Url, () => _service, _logger);
        _listener = new RestListener(socket, options, security, wrap(_pipeline.RunAsync), loggers, _logger);
    }

    public Uri? Url { get; }

    public RegistryService? Service => _service;

    public ISchemaService<ParsedSchema>? Schemas => _service is { } service ? new RegistryAdapter(service) : null;

    public ISchemaValidator? Validator { get; private set; }

    public ISubjectRestorer? Subjects { get; private set; }

    /// <summary>Until this call, the REST API responds with 503.</summary>
    public void Start(ExtensionHost host)
    {
        Func<long> maxBytes = () =>
            Math.Min(SchemaRegistrySettings.MaxBytesOf(host.Options), host.StoredState.SchemaLimit);
        var view = new RegistryView(host.SchemaLog, _time, _logger, _stop.Token)
        {
            Resized = host.StoredState.SetSchemaBytes,
        };
        if (HeapPressure.OfProcess.Limit > 0)
            host.Run(stop => LoadWhenStateIsLargeAsync(host, view, stop));
        var parser = new SchemaParser(HeapShare.ParsedSchemas.Of(_options.Resources));
        var validator = new SchemaValidator(view, parser, _time);
        _worker = new Worker(host.Context.Scheduler);
        var writer = new RegistryWriter(host.SchemaLog, view, _worker, maxBytes, _time, _stop.Token)
        {
            Acls = () => host.Cluster.Image.Access.Acls,
            CheckRemoval = host.SubjectGuard.CheckAsync,
        };
        var access = new SubjectAccess(host.Authorizer, host.Audit);
        _service = new RegistryService(view, writer, _worker, parser, access, _time);
        Subjects = new SubjectRestorer(view, writer, _worker, access, _time);
        Observe(host.Meter, view, validator, maxBytes);
        host.Health.Add(
            "budget_nearly_used", Severity.Note,
            () => view.State.Bytes < maxBytes() / 10 * 9
                ? null
                : $"the schema registry uses {view.State.Bytes} of {maxBytes()} bytes. Permanently delete unused "
                    + $"subjects, or raise {SchemaRegistrySettings.MaxBytes.Key} and the brokers' memory",
            (_, _) => view.State.Versions.CountBy(each => each.Subject).OrderByDescending(each => each.Value)
                .Select(each => new Affected(Affected.Subject, each.Key, Note: CountText.Of(each.Value, "version"))));
        host.Health.AddOwn("schema_registry_unavailable", Severity.Warning, () => view.Problem is { } problem
            ? $"the schema registry cannot read its log, so new schemas cannot be registered or validated: {problem}"
            : null);
        host.Health.AddOwn("schema_import_idle", Severity.Note, () => view.HasIdleImport
            ? "the schema registry refuses registrations, because it is in IMPORT mode, but nothing is being imported. "
                + "Finish the import, and run `broker schema configure --mode readwrite`"
            : null);
        Validator = validator;
    }

    public Task StopAsync() => _listener?.StopAsync() ?? Task.CompletedTask;

    public void Dispose()
    {
        _service = null;
        _listener?.Dispose();
        _stop.Cancel();
        _worker?.Dispose();
    }

    // The registry counts only once it is loaded. Client state must not take the memory that its first use will need.
    private async Task LoadWhenStateIsLargeAsync(ExtensionHost host, RegistryView view, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(LoadCheckInterval, _time);
        while (await timer.WaitForNextTickAsync(stop))
        {
            long maxBytes = SchemaRegistrySettings.MaxBytesOf(host.Options);
            if (view.State.Offset == 0 && host.StoredState.IsLargeWith(maxBytes)
                && HeapGuard.LiveBytes + maxBytes < HeapPressure.OfProcess.Limit / 5 * 4
                && (await host.SchemaLog.FindEndAsync().WaitAsync(stop)) is { Error: null, End: > 0 })
            {
                view.StartFollowing();
            }
        }
    }

    private void Observe(BrokerMeter meter, RegistryView view, SchemaValidator validator, Func<long> maxBytes)
    {
        meter.Gauge(
            "broker.schema.registry.versions", null, "Schema versions in this broker's copy of the registry.",
            () => view.State.Versions.Count);
        meter.Gauge(
            "broker.schema.registry.used", "By", "Estimated memory of this broker's copy of the schema registry.",
            () => view.State.Bytes);
        meter.Gauge(
            "broker.schema.registry.limit", "By", "The memory at which schema registrations are refused.",
            maxBytes);
        meter.Counter(
            "broker.schema.rejected.records", "Records that failed schema validation.",
            () => validator.RejectedRecords);
        if (_pipeline is { } pipeline)
        {
            meter.Counters(
                "broker.schema.registry.requests", null, "Requests to the schema registry, by status class.",
                () => meter.By("status", pipeline.Responses));
        }
    }
}
