using System.Text;
using Microsoft.AspNetCore.Components;
using MudBlazor;
using Toystore.Core;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>
/// A page or part that shows one work queue, and keeps reading it. It reads nothing from a queue that does not exist,
/// since that would look like an empty one.
/// </summary>
public abstract class QueueView : LivePage
{
    private const int RestFactor = 10; // a read may search a whole backlog, so a slow one is repeated less often

    private static readonly TimeSpan RestMax = TimeSpan.FromSeconds(20);

    private Task _reading = Task.CompletedTask;
    private QueueAddress? _found;
    private long _readAt;
    private TimeSpan _rest;

    [Inject]
    private protected IDialogService Dialogs { get; set; } = null!;

    /// <summary>The queue.</summary>
    private protected abstract QueueAddress Address { get; }

    /// <summary>The means to change the queue.</summary>
    private protected QueueAccess Access => new(Visitor, Snackbar, Address);

    /// <summary>True if the queue exists, and the visitor may change it.</summary>
    private protected bool MayChange => _found == Address && Access.MayChange;

    /// <summary>The reason why the last read failed; null if it succeeded.</summary>
    private protected string? Problem { get; private set; }

    /// <summary>True while the view must not change by itself.</summary>
    private protected virtual bool IsHeld => false;

    [Inject]
    private Visitor Visitor { get; set; } = null!;

    [Inject]
    private ISnackbar Snackbar { get; set; } = null!;

    [Inject]
    private TimeProvider Time { get; set; } = null!;

    /// <inheritdoc/>
    protected override Task OnParametersSetAsync()
    {
        if (_found != Address)
        {
            Clear();
        }

        return RefreshAsync();
    }

    /// <summary>Begins a read, and does not wait for it: the feed waits for this method before it updates other pages.</summary>
    protected override Task OnPictureAsync()
    {
        if (_reading.IsCompleted && !IsHeld && Time.GetElapsedTime(_readAt) >= _rest)
        {
            _ = RefreshAsync();
        }

        return Task.CompletedTask;
    }

    /// <summary>Forgets what was read, because it is of another queue.</summary>
    private protected abstract void Clear();

    /// <summary>Reads what the view shows.</summary>
    private protected abstract Task ReadAsync(QueueCommands queue);

    /// <summary>Reads the queue again. Reads take turns, so that an earlier one never replaces the result of a later one.</summary>
    private protected Task RefreshAsync()
    {
        _reading = ReadAfterAsync(_reading);
        return _reading;
    }

    private async Task ReadAfterAsync(Task earlier)
    {
        await earlier;
        var began = Time.GetTimestamp();
        try
        {
            Problem = await TryReadAsync(Address);
        }
        catch (ToystoreException problem)
        {
            Problem = problem.Message;
        }
        catch (Exception problem) // nobody awaits a read that the feed has begun
        {
            await DispatchExceptionAsync(problem);
        }

        _readAt = Time.GetTimestamp();
        _rest = TimeSpan.FromTicks(Math.Min(RestFactor * Time.GetElapsedTime(began).Ticks, RestMax.Ticks));
        StateHasChanged();
    }

    // Returns the reason why there is nothing to read, or null.
    private async Task<string?> TryReadAsync(QueueAddress address)
    {
        if (_found != address)
        {
            _found = null;
            Clear();
            if (!QueueKeys.IsValid(address.Name))
            {
                return "This is not the name of a queue. Choose one under Queues.";
            }

            if (!await ExistsAsync(address))
            {
                return $"There is no queue {address.Name} in database {address.Database}.";
            }

            _found = address;
        }

        await ReadAsync(address.In(Visitor.Store));
        return null;
    }

    // The list of queues also has those of which only a signal or a receipt is left.
    private async Task<bool> ExistsAsync(QueueAddress address)
    {
        var prefix = Databases.Join(address.Database, Encoding.UTF8.GetBytes($"{QueueKeys.Prefix}{address.Name}}}:"));
        return await address.In(Visitor.Store).ExistsAsync(CancellationToken.None)
            || await Visitor.Store.ListAsync(
                new ListOptions
                {
                    Prefix = prefix,
                    Order = ListOrder.Name,
                    Limit = 1,
                }
            )
                is ListOutcome.Page([_, ..], _);
    }
}
