using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Broker.Client.Analyzers;

/// <summary>Finds what becomes of a task.</summary>
internal static class TaskResults
{
    public static bool IsTask(this ITypeSymbol? type) => type?.Name is "Task" or "ValueTask";

    /// <summary>The outermost expression that stands for the same result.</summary>
    public static IOperation Outermost(IOperation task) => task.Parent switch
    {
        IConversionOperation or IConditionalAccessOperation => Outermost(task.Parent),
        IInvocationOperation { TargetMethod.Name: "ConfigureAwait" or "AsTask" or "WaitAsync" } call => Outermost(call),
        IAwaitOperation nested when nested.Type.IsTask() => Outermost(nested),
        IReturnOperation { Parent.Parent: IAnonymousFunctionOperation lambda }
            when lambda.PassedTo() is { } run && IsTaskRun(run) => Outermost(run),
        _ => task,
    };

    public static bool IsTaskRun(IInvocationOperation call) =>
        call.TargetMethod is { Name: "Run", ContainingType.Name: "Task" };

    /// <summary>Whether a task goes into a local list or a query's result that nothing reads.</summary>
    public static bool IsCollectedButUnread(IOperation task)
    {
        task = Outermost(task);
        if (task.PassedTo() is { TargetMethod.Name: "Add", Instance: ILocalReferenceOperation list } add)
        {
            return add.TargetMethod.IsIn("System")
                && list.Sources() is { Count: 1 } sources
                && sources[0] is IObjectCreationOperation or ICollectionExpressionOperation
                && task.UsesOf(list.Local).All(use => use.Parent is IInvocationOperation { TargetMethod.Name: "Add" });
        }

        return task.Parent is IReturnOperation { Parent.Parent: IAnonymousFunctionOperation selector }
            && selector.PassedTo() is { TargetMethod.Name: "Select" } query
            && IsDropped(query.PassedTo() is { TargetMethod.Name: "ToList" or "ToArray" } all ? all : query);
    }

    public static bool IsDropped(IOperation task) => Outermost(task).Parent switch
    {
        IExpressionStatementOperation or ISimpleAssignmentOperation { Target: IDiscardOperation } => true,
        IVariableInitializerOperation { Parent: IVariableDeclaratorOperation local } =>
            !task.UsesOf(local.Symbol).Any(),

        // List.ForEach and Parallel.ForEach make an async lambda void, and return at its first await.
        IAwaitOperation => task.Ancestors().FirstOrDefault(OperationTree.IsFunction)
            is IAnonymousFunctionOperation { Symbol.ReturnsVoid: true } lambda
            && lambda.PassedTo()?.TargetMethod.Name is "ForEach" or "For",
        _ => false,
    };
}
