using Broker.Replication;
using Broker.SchemaRegistry.Replication;
using Broker.SchemaRegistry.Rules;
using Broker.Server.Configuration;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.SchemaRegistry.Tests.Support;

/// <summary>One broker's registry over a log in memory.</summary>
internal sealed class RegistryBench : IDisposable
{
    public static readonly CallContext Caller = new(Principal.Anonymous, "", "", "", default);

    private readonly CancellationTokenSource _stop = new();
    private readonly Worker _worker;

    public RegistryBench(
        MemoryLog? log = null, long maxBytes = long.MaxValue, ISchemaLog? view = null, IScheduler? scheduler = null,
        TimeProvider? time = null)
    {
        _worker = new(scheduler ?? new ThreadScheduler());
        time ??= TimeProvider.System;
        var audit = new AuditLog(NullLogger.Instance);
        Log = log ?? new MemoryLog();
        View = new RegistryView(view ?? Log, time, NullLogger.Instance, _stop.Token);
        Service = new RegistryService(
            View, new RegistryWriter(Log, View, _worker, () => maxBytes, time, _stop.Token), _worker,
            new SchemaParser(16 << 10),
            new SubjectAccess(new Authorizer(new AuthorizationOptions(), () => [], audit, time), audit), time);
    }

    public MemoryLog Log { get; }

    public RegistryView View { get; }

    public RegistryService Service { get; }

    public static async Task<RegistryException> RefusedAsync(int code, Func<Task> call)
    {
        RegistryException refusal = await Assert.ThrowsAsync<RegistryException>(call);
        Assert.True(refusal.Code == code, $"{refusal.Code}: {refusal.Message}");
        return refusal;
    }

    public async Task<int> RegisterAsync(string subject, SchemaRequest schema) =>
        (await Service.RegisterAsync(Caller, subject, schema)).Schema.Id;

    public async Task PurgeAsync(string subject)
    {
        await Service.DeleteSubjectAsync(Caller, subject, isPermanent: false);
        await Service.DeleteSubjectAsync(Caller, subject, isPermanent: true);
    }

    public void Dispose()
    {
        _stop.Cancel();
        _worker.Dispose();
    }
}
