using Broker.Cli;
using Broker.Cli.Commands.Serving;

GcVariables.Apply(args);
if (args is ["serve", ..])
    NativeHeap.LimitArenas();

return await Invocation.RunAsync(CommandTree.Create(), args);
