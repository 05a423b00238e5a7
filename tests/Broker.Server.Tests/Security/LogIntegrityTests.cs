using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Configuration.Live;
using Broker.Server.Network;
using Broker.Server.Security;
using Broker.Server.Services.Configs;
using Broker.Server.Tests.Handlers;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Broker.Server.Tests.Security;

/// <summary>A client can neither forge log lines nor silence the audit log without a trace.</summary>
public sealed class LogIntegrityTests : IDisposable
{
    private readonly HandlerBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Fact]
    public async Task The_reason_for_closing_a_connection_escapes_the_topic_name()
    {
        ProduceRequest request = ProduceHandlerTests.Producing(0, (0, "a"));
        request.TopicData[0].Name = "a\r\n\u001bb";

        ClientLostException lost = await Assert.ThrowsAsync<ClientLostException>(() => _bench.TryAskAsync(request, 9));

        Assert.Contains(@"a\u000d\u000a\u001bb-0", lost.Message);
    }

    [Theory]
    [InlineData(AuditLog.Category)]
    [InlineData(LoggerLevels.Root)]
    public async Task Turning_the_audit_log_off_and_on_is_audited(string logger)
    {
        using var levels = new LoggerLevels(_bench.Audit, LogLevel.Information);
        var audit = new AuditLog(levels.CreateLogger(AuditLog.Category));
        var authorizer = new Authorizer(new(), () => [], audit, TimeProvider.System);
        var configs = new ConfigAlteration(
            _bench.Cluster, _bench.Controller, _bench.Services.LiveOptions, new(levels, new(1)), authorizer, audit,
            levels.CreateLogger("Broker.Handlers"));
        var call = new CallContext(new("alice"), "192.0.2.1", "", "client", CancellationToken.None);

        foreach (string level in (string[])["OFF", "INFO"])
        {
            _bench.Audit.Lines.Clear();
            var change = new ConfigChange(logger, ConfigOperation.Set, level);
            var resource = new ConfigResource(ConfigResource.BrokerLogger, "1", false, [change]);

            Assert.Equal(ErrorCode.None, (await configs.AlterAsync(call, [resource], false))[0].Code);

            Assert.Contains($"Set {logger}", Assert.Single(_bench.Audit.Lines));
            Assert.Equal(level == "INFO", audit.LogsChanges);
        }
    }
}
