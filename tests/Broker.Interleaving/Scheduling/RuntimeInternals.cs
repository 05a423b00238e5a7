using System.Reflection;

namespace Broker.Interleaving.Scheduling;

/// <summary>All uses of the runtime's private members. A new .NET version may need changes here.</summary>
internal static class RuntimeInternals
{
    private const BindingFlags Any =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>
    /// Gives this thread a local thread pool queue from which the pool cannot steal, and returns a function that takes
    /// from it. Tasks and their continuations go there, including those inside the framework.
    /// </summary>
    public static Func<Action?> CapturePoolWork()
    {
        object pool = Field(typeof(ThreadPool), "s_workQueue").GetValue(null)!;
        object locals = Method(pool.GetType(), "GetOrCreateThreadLocals").Invoke(pool, null)!;
        FieldInfo local = Field(locals.GetType(), "workStealingQueue");
        object queue = Activator.CreateInstance(local.FieldType, nonPublic: true)!;
        local.SetValue(locals, queue);
        var pop = Method(local.FieldType, "LocalPop").CreateDelegate<Func<object?>>(queue);
        var execute = Method(typeof(Task), "ExecuteFromThreadPool").CreateDelegate<Action<Task, Thread>>();
        return () => pop() is { } item ? AsAction(item) : null;

        Action AsAction(object item) =>
            item is Task task ? () => execute(task, Thread.CurrentThread) : ((IThreadPoolWorkItem)item).Execute;
    }

    /// <summary>Whether a thread other than the given one is in the callback, so that disposal would block.</summary>
    public static bool IsRunningElsewhere(CancellationTokenRegistration registration, int threadId) =>
        Read(registration, "_node") is { } node
        && Read(node, "Registrations") is { } all
        && Equals(Read(all, "ExecutingCallbackId"), Read(registration, "_id"))
        && !Equals(Read(all, "ThreadIDExecutingCallbacks"), threadId);

    /// <summary>The registrations that a linked source disposes with itself.</summary>
    public static CancellationTokenRegistration[] LinksOf(CancellationTokenSource source) =>
    [
        .. source.GetType().GetFields(Any).SelectMany(field => field.GetValue(source) switch
        {
            CancellationTokenRegistration one => [one],
            CancellationTokenRegistration[] many => many,
            _ => [],
        }),
    ];

    private static object? Read(object owner, string name) => Field(owner.GetType(), name).GetValue(owner);

    private static FieldInfo Field(Type type, string name) =>
        type.GetField(name, Any) ?? throw new MissingFieldException(type.Name, name);

    private static MethodInfo Method(Type type, string name) =>
        type.GetMethod(name, Any) ?? throw new MissingMethodException(type.Name, name);
}
