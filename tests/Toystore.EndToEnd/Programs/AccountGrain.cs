using System.Collections.Concurrent;

namespace Toystore.EndToEnd.Programs;

internal interface IAccountGrain : IGrainWithIntegerKey
{
    /// <summary>Stores an entry unless it is there, and ends the activation, so that the next call reads the stored state.</summary>
    Task BookAsync(int entry);

    Task<int[]> EntriesAsync();

    /// <summary>Registers a reminder that is first due after this time.</summary>
    Task RemindAsync(string name, TimeSpan due);

    Task ForgetAsync(string name);

    Task<string[]> RemindersAsync();
}

internal sealed class AccountGrain([PersistentState("entries")] IPersistentState<List<int>> entries, ConcurrentBag<string> reminded)
    : Grain,
        IAccountGrain,
        IRemindable
{
    public async Task BookAsync(int entry)
    {
        DeactivateOnIdle(); // also if the write fails, since it may have been done
        if (!entries.State.Contains(entry))
        {
            entries.State.Add(entry);
            await entries.WriteStateAsync();
        }
    }

    public Task<int[]> EntriesAsync() => Task.FromResult(entries.State.ToArray());

    public Task RemindAsync(string name, TimeSpan due) => this.RegisterOrUpdateReminder(name, due, TimeSpan.FromDays(1));

    public async Task ForgetAsync(string name)
    {
        if (await this.GetReminder(name) is { } reminder)
        {
            await this.UnregisterReminder(reminder);
        }
    }

    public async Task<string[]> RemindersAsync() => [.. (await this.GetReminders()).Select(reminder => reminder.ReminderName)];

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        reminded.Add(reminderName);
        return Task.CompletedTask;
    }
}
