using System.CommandLine;
using Orders;

Option<int> orders = new("--orders") { Description = "Orders in the burst", DefaultValueFactory = _ => 2000 };
Option<double> rate = new("--rate")
{
    Description = "Payments per second of each worker",
    DefaultValueFactory = _ => 40,
    Recursive = true,
};
Argument<string> servers = new("bootstrap-servers"), name = new("name");
Command worker = new("worker", "Run one payment worker until standard input closes") { servers, name };
worker.Hidden = true;
worker.SetAction((parsed, token) => Task.WhenAny(
    Task.Run(Console.In.ReadToEnd, token),
    PaymentWorker.RunAsync(parsed.GetValue(servers)!, parsed.GetValue(name)!, parsed.GetValue(rate), token)).Unwrap());

RootCommand demo = new("Pay a burst of orders exactly once while a worker and a broker are killed")
{
    orders, rate, worker,
};
demo.SetAction((parsed, token) => Shop.RunAsync(parsed.GetValue(orders), parsed.GetValue(rate), token));

ParseResult command = demo.Parse(args);
if (command.Errors.Count > 0 || command.GetValue(orders) < 1 || command.GetValue(rate) is not > 0)
{
    Console.Error.WriteLine(command.Errors is [var error, ..] ? error.Message : "--orders and --rate must be positive");
    return 2;
}

return await command.InvokeAsync(new() { ProcessTerminationTimeout = TimeSpan.FromSeconds(30) });
