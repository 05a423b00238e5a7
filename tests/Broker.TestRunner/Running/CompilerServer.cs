using Broker.TestRunner.Checkouts;
using Broker.TestRunner.Planning;

namespace Broker.TestRunner.Running;

/// <summary>The compiler that a run's builds share, so that it warms up once. It ends with the run.</summary>
internal sealed class CompilerServer : IDisposable
{
    private readonly Session _session;

    public CompilerServer(Checkout checkout, string log) =>
        _session = new(checkout, new WorkItem("compiler", Steps.Shell($"compiler_server {Pipe}")), log);

    public string Pipe { get; } = $"broker-build-{Guid.NewGuid():N}";

    public TimeSpan CpuTime() => _session.CpuTime() + _session.RunningCpuTime();

    public void Dispose() => _session.Dispose();
}
