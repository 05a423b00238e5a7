using System.CommandLine;
using Orders;

Option<int> orders = new("--orders")
{
    Description = "Orders in the burst",
    DefaultValueFactory = _ => 2000,
    Recursive = true,
};
Option<double> rate = new("--rate")
{
    Description = "Payments per second of each worker",
    DefaultValueFactory = _ => 40,
    Recursive = true,
};
Argument<string> servers = new("bootstrap-servers"), folder = new("database-folder");
RootCommand demo = new("Pay each order once while the order service, a worker and a broker are killed")
{
    orders, rate,
    Service("order-service", orders, OrderService.RunAsync),
    Service("worker", rate, PaymentWorker.RunAsync),
};
demo.SetAction((parsed, token) => Shop.RunAsync(parsed.GetValue(orders), parsed.GetValue(rate), token));

ParseResult command = demo.Parse(args);
if (command.Errors.Count > 0 || command.GetValue(orders) < 1 || command.GetValue(rate) is not > 0)
{
    Console.Error.WriteLine(command.Errors is [var error, ..] ? error.Message : "--orders and --rate must be positive");
    return 2;
}

return await command.InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(30) });

Command Service<T>(string name, Option<T> option, Func<string, string, T, CancellationToken, Task> run)
{
    Command service = new(name, "Run one service until standard input closes") { servers, folder };
    service.Hidden = true;
    service.SetAction((parsed, token) => Task.WhenAny(
        Task.Run(Console.In.ReadToEnd, token),
        run(parsed.GetValue(servers)!, parsed.GetValue(folder)!, parsed.GetValue(option)!, token)).Unwrap());
    return service;
}
