using Mono.Cecil;
using Mono.Cecil.Cil;
using Mono.Cecil.Rocks;

namespace Compactor;

/// <summary>
/// Makes async methods pass their state machine to the task builder as a boxed <c>IAsyncStateMachine</c>. They then
/// share the builder's code, which is otherwise compiled once for each of them. As in a debug build, each call
/// allocates the state machine, even if it completes synchronously.
/// </summary>
internal static class StateMachines
{
    private const string Interface = "System.Runtime.CompilerServices.IAsyncStateMachine";

    /// <summary>
    /// The namespaces, with those below them, in which an allocation per call is negligible: they are not on the path
    /// of a Kafka or AMQP record.
    /// </summary>
    private static readonly string[] Cold =
    [
        "Amazon", "Azure", "Microsoft.AspNetCore.Http.Generated", "Microsoft.Identity.Client",
        "Broker.Chaos", "Broker.Cli", "Broker.HttpApi", "Broker.MetadataQuorum", "Broker.SchemaRegistry",
        "Broker.Testing", "Broker.Tiering",
        "Broker.Client.Access", "Broker.Client.Administration", "Broker.Client.Fallbacks", "Broker.Client.Groups",
        "Broker.Client.Health", "Broker.Client.Membership", "Broker.Client.Metadata", "Broker.Client.Moving",
        "Broker.Client.Configs", "Broker.Client.Disks", "Broker.Client.Exchanges", "Broker.Client.Features",
        "Broker.Client.Replicas", "Broker.Client.Restoring", "Broker.Client.SchemaRegistry", "Broker.Client.Security",
        "Broker.Client.Voters",
        "Broker.Server.Controller", "Broker.Server.Monitoring", "Broker.Server.Node", "Broker.Server.Reconciliation",
        "Broker.Server.Elections", "Broker.Server.Health", "Broker.Server.Recovery", "Broker.Server.Routing.Inspection",
        "Broker.Server.Services.Access", "Broker.Server.Admin", "Broker.Server.Services.Configs",
        "Broker.Server.Queues.Admin", "Broker.Server.Exchanges.Admin", "Broker.Server.Exchanges.Services",
        "Broker.Server.Budgets", "Broker.Server.Http", "Broker.Server.Routing.Requests",
        "Broker.Server.Services.Protecting", "Broker.Server.Services.Streams",
    ];

    /// <summary>In this project, a method returns a <c>ValueTask</c> to avoid allocating, so it is not cold.</summary>
    public static bool IsCold(MethodDefinition method)
    {
        TypeDefinition type = method.DeclaringType;
        while (type.IsNested)
            type = type.DeclaringType;
        bool isOurs = type.Namespace.StartsWith("Broker", StringComparison.Ordinal);
        return (!isOurs || method.ReturnType.Name is "Task" or "Task`1")
            && Cold.Any(name => $"{type.Namespace}.".StartsWith($"{name}.", StringComparison.Ordinal));
    }

    /// <returns>The number of methods changed. One whose code has an unknown shape is left as it is.</returns>
    public static int Box(ModuleDefinition module, Func<MethodDefinition, bool> isWanted) =>
        module.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody && isWanted(method))
            .Count(TryBox);

    private static bool TryBox(MethodDefinition method)
    {
        // machine.builder.Start(ref machine); return machine.builder.Task;
        if (method.Body.Instructions.ToArray() is not
            [
                ..,
            { OpCode.Code: Code.Ldloca_S } startOwner,
            { OpCode.Code: Code.Ldflda },
            { OpCode.Code: Code.Ldloca_S, Operand: VariableDefinition local } argument,
            { Operand: GenericInstanceMethod { Name: "Start" } } start,
            { OpCode.Code: Code.Ldloca_S } taskOwner,
            { OpCode.Code: Code.Ldflda },
            { Operand: MethodReference { Name: "get_Task" } },
            { OpCode.Code: Code.Ret },
            ]
            || local.VariableType.GetElementType() is not TypeDefinition { IsValueType: true } machine)
            return false;

        TypeReference shared = machine.Interfaces.Single(i => i.InterfaceType.FullName == Interface).InterfaceType;
        var box = new FieldDefinition("<>box", FieldAttributes.Public, shared);
        machine.Fields.Add(box);
        PassBoxToAwaits(machine, box);

        // IAsyncStateMachine boxed = machine; Unbox(boxed).box = boxed;
        // Unbox(boxed).builder.Start(ref boxed); return Unbox(boxed).builder.Task;
        var boxed = new VariableDefinition(shared);
        method.Body.Variables.Add(boxed);
        ILProcessor code = method.Body.GetILProcessor();
        Instruction[] boxing =
        [
            code.Create(OpCodes.Ldloc, local),
            code.Create(OpCodes.Box, local.VariableType),
            code.Create(OpCodes.Stloc, boxed),
            code.Create(OpCodes.Ldloc, boxed),
            code.Create(OpCodes.Unbox, local.VariableType),
            code.Create(OpCodes.Ldloc, boxed),
            code.Create(OpCodes.Stfld, FieldOf(local.VariableType, box)),
        ];
        foreach (Instruction instruction in boxing)
            code.InsertBefore(startOwner, instruction);
        foreach (Instruction owner in new[] { startOwner, taskOwner })
        {
            (owner.OpCode, owner.Operand) = (OpCodes.Ldloc, boxed);
            code.InsertAfter(owner, code.Create(OpCodes.Unbox, local.VariableType));
        }

        argument.Operand = boxed;
        ReplaceMachineType(start, shared);
        return true;
    }

    // builder.AwaitUnsafeOnCompleted(ref awaiter, ref this) becomes (ref awaiter, ref this.box).
    private static void PassBoxToAwaits(TypeDefinition machine, FieldDefinition box)
    {
        MethodBody body = machine.Methods.Single(method => method.Name == "MoveNext").Body;
        ILProcessor code = body.GetILProcessor();
        body.SimplifyMacros(); // A short branch may no longer reach its target.
        foreach (Instruction call in body.Instructions.ToArray())
        {
            if (call.Operand is GenericInstanceMethod
                {
                    Name: "AwaitUnsafeOnCompleted" or "AwaitOnCompleted", GenericArguments: [_, TypeReference self],
                }
                && self.GetElementType() == machine)
            {
                code.InsertBefore(call, code.Create(OpCodes.Ldflda, FieldOf(self, box)));
                ReplaceMachineType(call, box.FieldType);
            }
        }

        body.OptimizeMacros();
    }

    private static FieldReference FieldOf(TypeReference machine, FieldDefinition field) =>
        machine.IsGenericInstance ? new FieldReference(field.Name, field.FieldType, machine) : field;

    // The state machine is the last type argument of the builder's methods.
    private static void ReplaceMachineType(Instruction call, TypeReference shared)
    {
        var original = (GenericInstanceMethod)call.Operand;
        var replaced = new GenericInstanceMethod(original.ElementMethod);
        foreach (TypeReference argument in original.GenericArguments.SkipLast(1).Append(shared))
            replaced.GenericArguments.Add(argument);
        call.Operand = replaced;
    }
}
