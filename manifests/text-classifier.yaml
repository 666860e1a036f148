# Three validators that learn to sort support tickets into five classes. They train a linear head on the
# embeddings of a pretrained model (91 MB from huggingface.co). The tickets were written by a language model.
#   ./murmur up --manifest manifests/text-classifier.yaml
#   ./murmur predict tickets --text "My package never showed up"
# Generated from samples/text-classifier: npx vitest run --project unit test/unit/docs/samples.test.ts -u
apiVersion: murmuration.dev/v1alpha1
kind: Model
metadata:
  name: tickets
spec:
  network: tickets
  architecture:
    pretrained:
      hub: sentence-transformers/all-MiniLM-L6-v2 # stays frozen
  data:
    source:
      configMap: {name: tickets, key: tickets.csv}
    text: [text]
    label: category
  learning:
    target:
      metric: accuracy
      value: "0.85"
  versions:
    everyAge: 200
    minimumVoters: 2
  shards:
    count: 2
    replicas: 2
    chunkBytes: 2048 # small, so that a head of 7.5 KiB has four chunks
---
apiVersion: murmuration.dev/v1alpha1
kind: ValidatorFleet
metadata:
  name: sorter
spec:
  replicas: 3
  template:
    spec:
      network: tickets
      resources:
        requests:
          cpu: 100m
          memory: 512Mi
        limits:
          memory: 1536Mi # training and serving each load the model
      storage:
        size: 512Mi # more than twice the model: its files and its chunks
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tickets
data:
  tickets.csv: |
    category,text
    billing,You quoted 49 but charged 59
    account,Too many failed sign-in attempts. What now?
    delivery,Will they carry it up to the fourth floor?
    billing,My card expires soon and I need to enter the new one
    billing,My gift card balance was not deducted
    account,I want to add a colleague as a user
    billing,Our accountant needs all invoices from last year
    technical,The latest version will not install
    technical,Videos play without sound
    billing,The invoice total does not add up
    returns,You sent the wrong colour and I want to swap it
    account,Please delete my profile and all my data
    returns,I took the tags off. Will you still take it back?
    technical,The page keeps reloading by itself
    delivery,My order has not arrived after two weeks
    technical,Notifications stopped working on Android
    technical,The site shows a certificate warning
    billing,Stop the automatic monthly charge please
    billing,I need a quote before we can pay
    billing,You billed me in dollars instead of euros
    technical,Bluetooth pairing fails in the app
    billing,When is the next payment due?
    account,How do I change my email address?
    billing,The payment is pending but the money has left my bank
    delivery,Which carrier do you use?
    account,Why do you need to verify my identity?
    returns,My return was rejected. Why?
    technical,Pictures do not load in Safari
    technical,The app crashes when I open it
    delivery,The tracking number shows nothing
    delivery,Can you ship to Norway?
    billing,Is tax included in the price?
    technical,The layout is broken on my tablet
    account,How do I register?
    returns,My son already has this book. Can I swap it?
    account,Can I set up a passkey?
    billing,I paid last week but still get reminders
    billing,The direct debit bounced. Can you try again?
    delivery,The locker with my parcel is in another town
    billing,Could you extend the deadline of invoice 4471?
    delivery,Can I choose a time slot for the drop-off?
    technical,The app says I am offline but my wifi works
    billing,Can I pay by bank transfer?
    technical,Uploading a file fails at 99 percent
    returns,I want to send this back
    returns,I would prefer a replacement to a refund
    technical,Your website is very slow today
    account,Please unlink my Facebook login
    billing,Can I split the cost between two cards?
    billing,My bank added a foreign transaction fee
    billing,What is this late fee for?
    delivery,Where is my parcel?
    billing,Do you accept PayPal?
    technical,The keyboard hides the input field
    account,My surname has changed. Please update my profile
    billing,Why was I billed before the order was confirmed?
    returns,Can sale items be returned?
    returns,Is it too late to give this back?
    returns,Please cancel my return. I will keep the coat
    returns,Have you received the item I sent back?
    returns,The rug looks nothing like the photo. Take it back
    delivery,I waited all day and the van never came
    returns,How many days do I have to return an item?
    returns,When will I get my refund?
    returns,Do I need the original box to send it back?
    technical,Search finds nothing whatever I type
    returns,Can I bring it back to a shop?
    returns,Can I send back just one item of the set?
    delivery,Can I collect it from a pickup point?
    returns,I lost the return form
    technical,Is the server down?
    technical,The firmware update stops halfway
    account,Make Priya the administrator of our team
    delivery,I need it by Friday. Is express possible?
    delivery,Can the courier call before arriving?
    technical,The screen goes blank after the update
    delivery,Do you deliver on Saturdays?
    technical,My lists do not sync between devices
    delivery,The carrier says they cannot find my house
    technical,I see a JavaScript error in the console
    technical,The download is corrupted
    returns,The kettle is not as described. I want my money back
    delivery,My shipment is stuck in customs
    technical,The spinner turns forever
    account,It says my email is already registered
    account,I need to update my phone number
    account,Somebody else has logged in as me
    technical,The widget shows the wrong time
    technical,I found a bug in the filter
    delivery,It says delivered but nothing is here
    delivery,Does someone have to sign for the parcel?
    account,Can you merge my two accounts?
    technical,Umlauts appear as question marks
    delivery,When will my order be dispatched?
    account,Send me a copy of the personal data you hold
    delivery,Do you send to PO boxes?
    delivery,I forgot the flat number in the shipping address
    account,My date of birth is wrong in my details
    returns,I only got part of my refund
    billing,Why is my invoice higher than last time?
    billing,I do not understand the service fee on my bill
    delivery,Has my order left the warehouse yet?
    account,Why was my account suspended?
    billing,The amount taken is more than the checkout showed
    returns,The jacket is too small. Can I exchange it?
    returns,The replacement is faulty too
    account,I did not create this account
    account,Where do I find my recovery codes?
    delivery,The depot has held my box since Monday
    account,Remove a former employee's access please
    returns,It was a gift and I would like store credit for it
    billing,Send future invoices to our finance team
    account,What are the rules for a new password?
    delivery,The delivery date keeps moving
    billing,My credit card was declined at checkout
    account,Can I sign in with Google?
    account,I cannot remember which email I signed up with
    account,How can I make my profile private?
    delivery,Only one of the two boxes came
    returns,The headphones are uncomfortable and I do not want them
    delivery,I think the package was lost in the post
    billing,Can I pay in three instalments?
    technical,Scrolling stutters badly
    billing,The price went up without any notice
    technical,My screen reader skips the buttons
    returns,I changed my mind about the chair
    technical,Links on the home page lead to a 404
    billing,Please put our company name on the bill
    returns,I ordered two by mistake and only want to keep one
    returns,Who pays the postage for a return?
    delivery,The courier left the box in the rain
    technical,The menu covers the text in dark mode
    returns,The dress does not fit at all
    delivery,I missed the postman. What happens now?
    account,My account is locked
    billing,The discount code was not applied to my total
    returns,Can you pick up the mattress that I am returning?
    account,Can my wife and I share one login?
    account,How do I turn on two-factor authentication?
    delivery,Is same day delivery available in Leeds?
    delivery,Will the strike delay my shipment?
    delivery,The driver never rang the bell
    account,The password reset link has expired
    technical,Nothing happens when I press the save button
    account,I lost the phone with my authenticator
    returns,Can I return something that I have opened?
    technical,The map shows only grey tiles
    delivery,Still waiting for the lamp I ordered in May
    delivery,Please send the package to my office instead
    billing,Where can I see my payment history?
    account,How do I close my account?
    returns,What is your return policy?
    technical,Your API returns a timeout
    delivery,My package was stolen from the porch
    returns,I am not happy with the quality and would like a refund
    technical,I get error 500 on the search page
    account,I got an alert about a sign-in from Brazil
    returns,I posted the shoes back but have heard nothing
    delivery,How long does shipping to Canada take?
    account,I think my login was hacked
    technical,Webhooks stopped firing last night
    returns,I need a return authorisation number
    delivery,I will not be home tomorrow. Can it come later?
    account,How do I sign out on all devices?
    technical,The installer freezes on Windows 11
    returns,Can I trade this for the larger model?
    delivery,Tracking has said in transit for nine days
    technical,The program uses all my memory
    billing,Please send me a receipt for March
    account,I never got the activation email
    technical,The chat window does not work in Firefox
    billing,There is a charge on my statement that I do not recognise
    billing,The VAT number on the invoice is wrong
    technical,The barcode scanner does not open the camera
    returns,How do I get a return label?
    billing,We are a charity and should not pay sales tax
    account,I want to transfer ownership to another user
    delivery,A neighbour got my package
    delivery,Can both orders be shipped together?
    returns,The blender broke after a day and I want a new one
    technical,The export produces an empty file
    billing,I was charged twice this month
    account,I forgot the answer to my security question
    returns,Which address do returns go to?
    returns,The vase is cracked. Please replace it
    billing,How do I change my payment method?
    account,The verification code never arrives
    billing,I am still being charged after the free trial
    delivery,The parcel went to the wrong street
    returns,Please exchange these for a size 42
    technical,The app drains my battery
    account,I forgot my password
    returns,Is there a restocking fee if I return it?
    account,Can I change my username?
    billing,Do students pay a lower rate?
    delivery,Please leave it behind the garden gate
    billing,Can we switch to yearly billing?
    technical,Everything hangs when I rotate the phone
    account,Can I reactivate my old profile?
    billing,Which bank details should I use to pay?
