using Broker.Interleaving.Scheduling;
using Broker.Model.Acls;
using Broker.Simulation.Worlds.Sites;
using Xunit;

namespace Broker.Simulation.Tests.Workflows;

/// <summary>A source and a target cluster with ACLs, and an admin who changes them beside a workflow.</summary>
internal sealed class WorkflowWorld : BucketWorld
{
    /// <summary>The address from which workflows connect.</summary>
    public const string OperatorHost = "10.0.0.2";

    private static readonly string[] Settings =
    [
        "authorizer.class.name=StandardAuthorizer", "allow.everyone.if.no.acl.found=true",
        "offsets.topic.num.partitions=2",
    ];

    private readonly Action<WorkflowWorld> _scenario;
    private readonly ClientProcess _admin;

    private WorkflowWorld(int seed, Action<WorkflowWorld> scenario)
        : base(seed, Environment.GetEnvironmentVariable("BROKER_SIMULATION_TRACE") is null ? null : Console.Out)
    {
        (_scenario, DescribesQuorum) = (scenario, true);
        _admin = new(Queue, "10.0.0.1");
        Source = new(new(this, "source", firstId: 1, _ => Settings, OneOf(1, 3)), _admin);
        Target = new(new(this, "target", firstId: 11, _ => Settings, brokers: 4), _admin);
    }

    public Cluster Source { get; }

    /// <summary>Its last host is a spare, which does not run at first.</summary>
    public Cluster Target { get; }

    public override IReadOnlyList<Site> Sites => [Source.Site, Target.Site];

    public override int Acknowledged => 0;

    /// <summary>Runs a scenario on a thread of its own, whose thread pool queue the simulator takes over.</summary>
    /// <returns>The hash of all events.</returns>
    public static ulong Run(int seed, Action<WorkflowWorld> scenario) => Task.Factory.StartNew(
        () =>
        {
            WorkflowWorld world = new(seed, scenario);
            Assert.Null(world.Run());
            return world.Queue.Trace.Hash;
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).GetAwaiter().GetResult();

    public void Require(bool holds, string? violation) => Assert.True(holds, Findings.First ?? violation);

    /// <summary>Runs a program of the admin to its end.</summary>
    public T Do<T>(Func<Task<T>> program)
    {
        Task<T> task = _admin.Start(program);
        Require(Await("the admin", () => task.IsCompleted), null);
        return task.GetAwaiter().GetResult();
    }

    /// <summary>Also waits until all running brokers have applied its changes.</summary>
    public void Do(Func<Task> program)
    {
        Do(async () =>
        {
            await program();
            return true;
        });
        Require(Await("the metadata", () => Source.IsCaughtUp && Target.IsCaughtUp), null);
    }

    protected override string? Live()
    {
        // The SDK leaves the synchronization context, so its continuations become events of their process here.
        Func<Action?> takePoolWork = RuntimeInternals.CapturePoolWork();
        Queue.Happened = life =>
        {
            while (takePoolWork() is { } work)
                life.Context.Post(_ => work(), null);
        };

        SiteMachine[] hosts = [.. Hosts.SkipLast(1)];
        Array.ForEach(hosts, host => host.Start());
        Require(Await("the start", () => hosts.All(host => host.Node is { IsReady: true })), null);
        foreach (Cluster cluster in (Cluster[])[Source, Target])
        {
            // Without these, any ACL on a resource would deny it to all other clients.
            Do(() => cluster.Admin.Acls.CreateAsync(
            [
                new("User:*", AclOperation.All, AclResourceType.Topic, AclBinding.Wildcard),
                new("User:*", AclOperation.All, AclResourceType.Group, AclBinding.Wildcard),
            ]));
        }

        _scenario(this);
        return Findings.First;
    }
}
