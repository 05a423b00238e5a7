using Broker.Cli;

GcVariables.Apply(args);

return await Invocation.RunAsync(CommandTree.Create(), args);
