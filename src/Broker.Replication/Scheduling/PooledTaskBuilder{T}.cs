using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Builds the async methods of the request path, whose result is awaited exactly once. The runtime's pooling builder
/// keeps one state machine per thread and core, so pipelined requests would allocate theirs. Only for the compiler.
/// </summary>
internal struct PooledTaskBuilder<T>
{
    private const int MaxPooled = 256;

    private T _result;

    public readonly ValueTask<T> Task => Completion is null ? new(_result) : new(Completion, Completion.Version);

    /// <summary>Null unless the method has waited or failed.</summary>
    internal ValueTaskCompletion<T>? Completion { get; private set; }

    [SuppressMessage("Design", "CA1000", Justification = "The compiler requires this member.")]
    public static PooledTaskBuilder<T> Create() => default;

    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => AsyncTaskMethodBuilder.Create().Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => throw new NotSupportedException();

    public void SetResult(T result)
    {
        if (Completion is null)
            _result = result;
        else
            Completion.SetResult(result);
    }

    public void SetException(Exception exception) => (Completion ??= new()).SetException(exception);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.OnCompleted(Suspend(ref machine));

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.UnsafeOnCompleted(Suspend(ref machine));

    private Action Suspend<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine
    {
        if (Completion is not Box<TMachine> box)
        {
            // In this order: the machine contains this builder, and its copy must refer to the box.
            Completion = box = Box<TMachine>.Pool.TryTake() ?? new();
            box.Store(machine);
        }

        box.Context = ExecutionContext.Capture();
        return box.Resume;
    }

    private sealed class Box<TMachine> : ValueTaskCompletion<T>
        where TMachine : IAsyncStateMachine
    {
        public static readonly StripedPool<Box<TMachine>> Pool = new(MaxPooled);

        private TMachine? _machine;

        public Box()
            : base(mayRunInline: true) => Resume = MoveNext;

        public Action Resume { get; }

        public ExecutionContext? Context { get; set; }

        public void Store(in TMachine machine) => _machine = machine;

        public override T GetResult(short token)
        {
            // A stale token throws here too. In neither case may the box return to the pool.
            if (GetStatus(token) == ValueTaskSourceStatus.Pending)
                throw new InvalidOperationException("The value task has not completed.");
            try
            {
                return base.GetResult(token);
            }
            finally
            {
                (_machine, Context) = (default, null);
                Reset();
                Pool.TryAdd(this);
            }
        }

        private void MoveNext()
        {
            if (Context is null)
                _machine!.MoveNext();
            else
                ExecutionContext.Run(Context, static self => ((Box<TMachine>)self!)._machine!.MoveNext(), this);
        }
    }
}
